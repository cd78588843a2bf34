/**
 * `npm test`: build, lint, types, unused code and the quick tests. CI (`CI=true`) adds the tests that it requires. The last lines
 * name the failures and count the tests.
 * - `--heavy`: adds those, the slow tests and more random cases.
 * - `--long`: also adds the long tests. It resumes an unfinished run on the same sources, unless `--restart` is given.
 * - `--record`: updates the recorded durations.
 */
import { type StdioOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { listPassedFiles, locateProgressFile } from '../test/tiers/progress.ts'

/** Receives the output of the quick tests and of the programs that they start. It is printed only after a failure. */
const LOG = 'test.log'
const directory = mkdtempSync(join(tmpdir(), 'askee-check-'))
const reports: string[] = []
const isCi = process.env.CI === 'true'
const progress = process.argv.includes('--long') ? locateProgressFile() : undefined
const isThorough = progress !== undefined || process.argv.includes('--heavy')
const isHeavy = isThorough || isCi

type Step = readonly [name: string, command: string, ...args: string[]]

const BUILD: Step = ['build', 'node', 'scripts/build.ts', '--all', '--quiet']
/** Checks that read only source files, and so can run during the build. */
const CHECKS: readonly Step[] = [
  [
    'lint, types and unused code',
    'node',
    'scripts/turbo.ts',
    'lint',
    'typecheck',
    'unused',
    'unused:production',
    '--filter=//',
  ],
  ['requirements page', 'node', 'scripts/requirements.ts'],
]
const TESTS: Step = ['tests', ...vitest()]
/**
 * The step that builds the test programs that act as a compromised runner. If the build fails, the tests that need these
 * programs are skipped.
 */
const TEST_PROGRAMS: Step = [
  'test programs',
  'node',
  'scripts/build-native.ts',
  '--escape',
  '--optional',
  '--quiet',
]
const OTHER_LINTERS: Step = ['ruff, mypy and clippy', 'node', 'scripts/lint-python-rust.ts']
const SYSTEM_PACKAGES: Step = ['system packages', 'node', 'scripts/system-packages.ts']
const HEAVY: Step = ['heavy tests', ...vitest('--config', 'vitest.heavy.config.ts', '--project=heavy')]
const LONG: Step = [
  'long tests',
  ...vitest('--config', 'vitest.heavy.config.ts', '--project=long', '--project=long-alone'),
]
const STOCK: Step = [
  'Node 20 and npm 10 without build tools',
  'node',
  'test/stock/main.ts',
  '--first',
  'node-20',
]
const cases = process.env.ASKEE_CASES
if (isThorough) process.env.ASKEE_CASES ??= 'thorough'
else process.env.ASKEE_SLOW_TESTS ??= 'skip'
if (!isHeavy && process.env.ASKEE_SLOW_TESTS === 'skip') process.env.ASKEE_TEST_TIER ??= 'quick'
if (isCi) {
  // Building the second model checker, or a fully optimized wasmtime, would take too long. Tasks compile to the same code.
  process.env.ASKEE_SECOND_CHECKER ??= 'skip'
  process.env.CARGO_PROFILE_RELEASE_OPT_LEVEL ??= '1'
  process.env.CARGO_PROFILE_RELEASE_LTO ??= 'off'
}

if (progress !== undefined) {
  if (process.argv.includes('--restart')) rmSync(progress, { force: true })
  process.env.ASKEE_TEST_PROGRESS = progress
}
const resumed = listPassedFiles().length
if (resumed > 0)
  process.stdout.write(`Resuming: ${resumed} test files have passed already. --restart runs them again.\n`)

let failed = ''
if (isCi) await run([SYSTEM_PACKAGES])
await Promise.all([run([BUILD]), run(CHECKS)])
const hasWarden =
  process.env.ASKEE_NATIVE !== 'skip' && existsSync('native-sandbox/target/release/askee-warden')
await Promise.all([
  run(isHeavy || (hasWarden && process.platform === 'linux') ? [TEST_PROGRAMS] : []),
  run(isCi ? [OTHER_LINTERS] : []),
])
await run(isHeavy ? [TESTS, HEAVY] : [TESTS])
if (progress !== undefined) {
  // The long tests use their default number of cases.
  if (cases === undefined) delete process.env.ASKEE_CASES
  await run([LONG])
  if (failed === '') rmSync(progress, { force: true })
}
if (isCi && process.getuid?.() === 0) await run([STOCK])
else if (isCi) process.stdout.write(`── ${STOCK[0]}: not run, because it needs root\n`)

const results = reports.flatMap(resultsIn)
const count = (...kinds: readonly string[]) => results.filter(({ status }) => kinds.includes(status)).length
const tests = {
  passed: count('passed'),
  failed: count('failed'),
  skipped: count('skipped', 'pending', 'todo'),
}
rmSync(directory, { recursive: true })
if (failed !== '') process.stdout.write(`\n${failed} failed\n`)
// Repeat the failures, because readers and some CI systems see only the end of a long log.
for (const { fullName, failureMessages } of results.filter(({ status }) => status === 'failed').slice(0, 5)) {
  const [why = ''] = failureMessages ?? []
  process.stdout.write(`- ${fullName}: ${why.replace(/\s+/g, ' ').slice(0, 200)}\n`)
}
process.stdout.write(`\nTests: ${tests.passed} passed, ${tests.failed} failed, ${tests.skipped} skipped\n`)
process.exitCode = failed === '' && tests.passed + resumed > 0 ? 0 : 1

/** Runs the steps in order, until any step fails. */
async function run(steps: readonly Step[]): Promise<void> {
  for (const [name, command, ...args] of steps) {
    if (failed !== '') return
    const begun = performance.now()
    const log = name === TESTS[0] && !isHeavy ? openSync(LOG, 'w') : undefined
    process.stdout.write(`── ${name}${log === undefined ? '' : ` (output in ${LOG})`}\n`)
    const stdio: StdioOptions = ['ignore', log ?? 'inherit', log ?? 'inherit']
    // Windows needs a shell for npm's commands, and the shell does not quote arguments.
    const child =
      process.platform === 'win32'
        ? spawn([command, ...args.map((arg) => `"${arg}"`)].join(' '), { stdio, shell: true })
        : spawn(command, args, { stdio })
    const [status] = await once(child, 'close')
    if (status !== 0 && log !== undefined) process.stdout.write(readFileSync(LOG))
    const seconds = ((performance.now() - begun) / 1000).toFixed(1)
    process.stdout.write(`   ${name}: ${status === 0 ? 'ok' : 'FAILED'} in ${seconds} s\n`)
    if (status !== 0) failed ||= name
  }
}

function vitest(...args: readonly string[]): [command: string, ...args: string[]] {
  const report = join(directory, `tests-${reports.length}.json`)
  reports.push(report)
  // The quick run prints only failures. A long run also shows its progress.
  const reporter = isHeavy ? 'default' : 'minimal'
  return [
    'vitest',
    'run',
    ...args,
    `--reporter=${reporter}`,
    ...(progress === undefined ? [] : ['--reporter=./test/tiers/progress.reporter.ts', '--passWithNoTests']),
    ...(process.argv.includes('--record') ? ['--reporter=./test/tiers/durations.reporter.ts'] : []),
    '--reporter=json',
    `--outputFile.json=${report}`,
  ]
}

interface Result {
  readonly fullName: string
  readonly status: string
  readonly failureMessages?: readonly string[]
}

/** Reads the results from a vitest JSON report. Returns none if the test run crashed. */
function resultsIn(path: string): readonly Result[] {
  try {
    const report: { testResults: { assertionResults: Result[] }[] } = JSON.parse(readFileSync(path, 'utf8'))
    return report.testResults.flatMap(({ assertionResults }) => assertionResults)
  } catch {
    return []
  }
}
