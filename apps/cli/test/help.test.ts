import type { Command, CommanderError } from 'commander'
import { expect, it } from 'vitest'
import { JOB_OPTION_GROUPS } from '../src/commands/jobs/campaign-options.ts'
import { createProgram } from '../src/program.ts'

async function help(...words: string[]): Promise<{ text: string; exitCode: number }> {
  let text = ''
  const write = (more: string): void => {
    text += more
  }
  const capture = (command: Command): Command => {
    command.commands.forEach(capture)
    return command.configureOutput({ writeOut: write, writeErr: write })
  }
  try {
    await capture(createProgram()).parseAsync(words, { from: 'user' })
  } catch (error) {
    return { text, exitCode: (error as CommanderError).exitCode }
  }
  throw new Error('no help was printed')
}

const commandsIn = (text = ''): string[] =>
  [...text.matchAll(/^ {2}(\w[\w+-]*)/gm)].map(([, name = '']) => name)
const names = createProgram().commands.map((command) => command.name())

it('CLI-1 askee --help shows about a dozen commands, which all exist', async () => {
  const { text, exitCode } = await help('--help')
  expect(exitCode).toBe(0)
  expect(commandsIn(text).length).toBeLessThanOrEqual(14)
  expect(names).toEqual(expect.arrayContaining(commandsIn(text)))
  expect(await help('help')).toEqual({ text, exitCode })
})

it('CLI-1 askee help --all lists every command once, grouped by audience', async () => {
  const { text } = await help('help', '--all')
  expect([...commandsIn(text), 'compare-values', 'dial-stdio', 'python-helper', 'tunnel'].sort()).toEqual(
    names.toSorted(),
  )
  expect(commandsIn(text.split('\n\n').find((group) => group.startsWith('For operators')))).toContain('fleet')
})

it('CLI-1 askee help accepts nested commands, and fails for an unknown one', async () => {
  expect(await help('help', 'keys', 'root', 'create')).toEqual(await help('keys', 'root', 'create', '--help'))
  expect((await help('help', 'nonsense')).exitCode).toBe(1)
})

it.each(['run', 'submit'])(
  'CLI-1 the help of %s has the common options first and valid examples last',
  async (name) => {
    const { text } = await help(name, '--help')
    const headings = text.match(/^\S.*:$/gm) ?? []
    expect([headings[1], headings.at(-1)]).toEqual(['Common options:', 'Examples:'])
    const examples = text.split('Examples:')[1]?.match(/^ {2}askee .*/gm) ?? []
    expect(examples).toHaveLength(3)
    const command = createProgram().commands.find((one) => one.name() === name) as Command
    for (const example of examples)
      expect(command.parseOptions(example.trim().split(' ')).unknown).toEqual([])
    const unlisted = command.options.filter(({ flags }) => !text.includes(`\n  ${flags} `))
    // Only the Python client passes these.
    expect(unlisted.map(({ long }) => long)).toEqual(name === 'run' ? ['--omit', '--initial-memory-mb'] : [])
  },
)

it('CLI-1 the groups of options name only options that exist', () => {
  const commands = createProgram().commands.filter((command) => ['run', 'submit'].includes(command.name()))
  const flags = commands.flatMap(({ options }) => options.map(({ long }) => long))
  expect(flags).toEqual(expect.arrayContaining(Object.values(JOB_OPTION_GROUPS).join(' ').split(' ')))
})
