import { mkdirSync, mkdtempSync, realpathSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import type { Command } from 'commander'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { normalizePath, optionPlaceholder, pathKindOfPlaceholder } from '../src/paths.ts'
import { createProgram } from '../src/program.ts'
import { printNote } from '../src/terminal/output.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
}))

const root = realpathSync(mkdtempSync(join(tmpdir(), 'askee-paths-')))
const home = join(root, 'home')
const before = process.cwd()

beforeAll(() => {
  mkdirSync(join(home, 'deep'), { recursive: true })
  mkdirSync(join(root, '~/old'), { recursive: true })
  // Windows resolves `..` before it follows a link.
  if (process.platform !== 'win32') symlinkSync(join(home, 'deep'), join(root, 'link'))
  vi.stubEnv('HOME', home).stubEnv('USERPROFILE', home)
  process.chdir(root)
})

afterAll(() => {
  process.chdir(before)
  vi.unstubAllEnvs()
  rmSync(root, { recursive: true })
})

/** The arguments and options that the action of a command receives. */
async function received(name: string, ...args: string[]): Promise<[unknown[], Record<string, unknown>]> {
  const program = createProgram()
  const command = program.commands.find((each) => each.name() === name) as Command
  let seen: unknown[] = []
  command.action((...values) => {
    seen = values
  })
  await program.parseAsync([name, ...args], { from: 'user' })
  return [seen.slice(0, -2), seen.at(-2) as Record<string, unknown>]
}

test.each([
  ['~', home],
  ['~/new/', join(home, 'new')],
  ['./v/', 'v'],
  ['home/../v', 'v'],
  ['../v', '../v'],
  ['link/../v', process.platform === 'win32' ? 'v' : join(home, 'v')],
  ['./~/new', './~/new'],
  ['~no-such-user/v', './~no-such-user/v'],
  ['./-v', './-v'],
  ['/', '/'],
])('CLI-1 the directory %s is normalized', (typed, expected) => {
  expect(normalizePath(typed, 'directory')).toBe(expected.replaceAll('/', sep))
})

test('CLI-1 a path that starts with ~ still refers to a folder literally named ~ if only that exists', () => {
  expect(normalizePath('~/old', 'directory')).toBe(['.', '~', 'old'].join(sep))
})

test('CLI-1 erasing is refused if ~ in a path could mean either the home folder or a folder named ~', async () => {
  for (const parent of [home, join(root, '~')]) mkdirSync(join(parent, 'both'))
  const [, options] = await received('leave', '--data=~/both')
  expect(options.data).toBe(join(home, 'both'))
  expect(printNote).toHaveBeenLastCalledWith(expect.stringMatching(/~[\\/]both also exists/))
  await expect(received('leave', '--data=~/both', '--erase')).rejects.toThrow('name one by its full path')
})

test.each(['-', './-', 'data/*.csv', '~$report.docx', 'a~/b', 'https://example.org/a/../b/'])(
  'CLI-1 the argument %s is passed on unchanged',
  (typed) => {
    expect(normalizePath(typed)).toBe(typed)
  },
)

test("CLI-1 askee run expands ~ in its own paths and leaves the program's arguments unchanged", async () => {
  const own = ['~/p.wasm', '--output-dir=~/res/', '--each', '~/a', 'b', '--purpose', '~/why']
  const [args, options] = await received('run', ...own, '--', '~/x', '--data=~/y', '', 'link/../z')
  expect(args).toEqual([`${home}/p.wasm`, ['~/x', '--data=~/y', '', 'link/../z']])
  expect(options).toMatchObject({ outputDir: join(home, 'res'), each: [`${home}/a`, 'b'] })
  expect(options.purpose).toBe('~/why')
})

test.runIf(process.platform === 'linux')(
  'CLI-1 a ~ in XDG_DATA_HOME is expanded in the default data directory',
  async () => {
    vi.stubEnv('XDG_DATA_HOME', '~/share')
    const [, options] = await received('leave')
    expect(options.data).toBe(join(home, 'share/askee'))
  },
)

test('CLI-1 an empty path is a usage error instead of the current directory', async () => {
  await expect(received('leave', '--erase', '--data', '')).rejects.toThrow('--data <directory> is empty')
})

/** The names of option values that are never paths. A new name must be added either here or in `src/paths.ts`. */
const NOT_PATHS =
  `account action address alarm arguments capabilities command computer consent continent count domain hash host:port hours id
  index job key kind label language level list minutes mode multiaddr n name names new number order package pattern percent policy project provider reason region
  search seconds serial setting shell size source=id state stolen subject task text time units use volunteer MiB KiB GB Mbit/s % h`.split(
    /\s+/,
  )

test('CLI-1 every option and argument declares whether it is a path', () => {
  const undeclared = (command: Command): string[] => [
    ...[
      ...command.options.map(({ flags }) => [flags, optionPlaceholder(flags)] as const),
      ...command.registeredArguments.map((argument) => [argument.name(), argument.name()] as const),
    ]
      .filter(([, placeholder]) => placeholder !== '' && pathKindOfPlaceholder(placeholder) === undefined)
      .filter(
        ([name, placeholder]) =>
          /-(file|dir|folder|path) /.test(name) || !NOT_PATHS.includes(placeholder.split(' ')[0] ?? ''),
      )
      .map(([name]) => `${command.name()} ${name}`),
    ...command.commands.flatMap(undeclared),
  ]
  expect(undeclared(createProgram())).toEqual([])
})
