import { TEMPLATE_BUILD_COMMANDS } from '@askee/jobs'
import type { Command } from 'commander'
import { afterEach, expect, it, vi } from 'vitest'
import { adaptBuildCommand } from '../src/commands/programs/new.ts'
import { createProgram } from '../src/program.ts'
import { formatTable } from '../src/terminal/table.ts'
import { terminalColumns, wrapText } from '../src/terminal/wrap.ts'

afterEach(() => void vi.restoreAllMocks())

/** Returns what `print` writes to a terminal of that width. */
function inTerminal(columns: number, print: () => void): string {
  let text = ''
  const write = (more: string): void => {
    text += more
  }
  const stdout = vi.spyOn(process, 'stdout', 'get').mockReturnValue({ isTTY: true, columns, write } as never)
  print()
  stdout.mockRestore()
  return text
}

const listCommands = (command: Command): Command[] => [command, ...command.commands.flatMap(listCommands)]
const program = createProgram()
const helpOf = (command: Command, columns = 80): string => inTerminal(columns, () => command.outputHelp())

it('CLI-1 the help of every command fits 80 columns, with all its words whole', () => {
  for (const command of listCommands(program)) {
    const help = helpOf(command)
    expect(help.split('\n').filter((line) => line.length > 80)).toEqual([])
    expect(help.match(/[^\s#]+/g)).toEqual(helpOf(command, 10_000).match(/[^\s#]+/g))
  }
})

it('CLI-1 askee alone leaves a row of 24 for the prompt', () => {
  expect(helpOf(program).split('\n').length).toBeLessThanOrEqual(24)
})

it('CLI-1 the help says job, project and computer', () => {
  const texts = listCommands(program).flatMap((command) =>
    [{ description: command.description() }, ...command.options, ...command.registeredArguments].map(
      ({ description }) => description,
    ),
  )
  // Options, their values, pages of the manual and Node.js keep their names.
  const otherWords = /(?<![-\w]|task, )(campaign|requester|node|machine)s?\b/
  expect(texts.filter((text) => otherWords.test(text))).toEqual([])
})

it.each([
  ['a label', 'tasks     3 completed, none failed since the start', '|          the start'],
  ['the longest label', 'Who:   you\nWhere: in a sandbox of the operating system', '|       system'],
  ['a list item', '- landlock: a kernel that has it among its modules', '|  its modules'],
  ['a comment', '# No activity is recorded yet for these new rules', '|# new rules'],
  ['an error', 'askee: no agent answers in the folder that you gave', '|  that you gave'],
  ['a command', "To go on, type: askee run --purpose 'a b c d e' x", "|askee run --purpose 'a b c d e' x"],
  ['a link', `Open https://${'x'.repeat(40)}`, `|https://${'x'.repeat(40)}`],
  ['wide characters', `${'界'.repeat(19)} ab`, '|ab'],
])('CLI-1 wraps %s', (_, line, lastRow) => {
  expect(`|${wrapText(line, 40).split('\n').at(-1)}`).toBe(lastRow)
})

it.each([
  ...Object.values(TEMPLATE_BUILD_COMMANDS).flatMap((one) => [one, adaptBuildCommand('my task', one)]),
  'pip install --target . --no-deps pyyaml',
  'askee results 0123 --output-dir ../.. --replaced',
  'systemd-run --user --scope -p Delegate=yes askee agent --unattended',
])('CLI-1 keeps this command on one line, so that it can be pasted: %s', (command) => {
  expect(wrapText(`Type this: ${command}`, 30)).toBe(`Type this:\n${command}`)
})

it('CLI-1 leaves the lines in a pipe alone', () => {
  const line = 'word '.repeat(100)
  expect(wrapText(line, terminalColumns({ isTTY: false, columns: 80 } as never))).toBe(line)
})

it('CLI-1 fits a table by wrapping its cells, or else as lists', () => {
  const table = (columns: number): string =>
    inTerminal(columns, () =>
      process.stdout.write(formatTable(['id', 'purpose'], [['0123456789', 'counting corals on reefs']])),
    )
  expect(table(28).split('\n').slice(2)).toEqual(['0123456789  counting corals', '            on reefs'])
  expect(table(20)).toBe('id       0123456789\npurpose  counting corals on reefs')
})
