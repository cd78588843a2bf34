/**
 * `npm test`: build, lint, types, unused code and the quick tests. CI (`CI=true`) adds the heavy tests. `--heavy` adds those, the slow tests
 * and more random cases. The last lines name the failures and count the tests.
 */
import { type StdioOptions, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const directory = mkdtempSync(join(tmpdir(), 'askee-check-'))
const reports: string[] = []
const isCi = process.env.CI === 'true'
const isThorough = process.argv.includes('--heavy')
const isHeavy = isThorough || isCi

type Step = readonly [name: string, command: string, ...args: string[]]

const BUILD: Step = ['build', 'node', 'scripts/build.ts', '--all', '--quiet']
/** Checks that read only source files, and so can run during the build. */
const CHECKS: readonly Step[] = [
  ['format and lint', 'biome', 'check', '--error-on-warnings', '.'],
  ['types', 'tsc', '--noEmit', '-p', 'tsconfig.json'],
  ['types of the browser tab', 'tsc', '--noEmit', '-p', 'apps/tab/tsconfig.json'],
  ['types of the window', 'tsc', '--noEmit', '-p', 'apps/dashboard/tsconfig.json'],
  ['unused code', 'knip', '--no-progress', '--no-config-hints'],
  ['code that only tests use', 'knip', '--production', '--config', 'knip.production.config.ts'],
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
if (isThorough) process.env.ASKEE_CASES ??= 'thorough'
else process.env.ASKEE_SLOW_TESTS ??= 'skip'
if (isCi) {
  // Building the second model checker, or a fully optimized wasmtime, would take too long. Tasks compile to the same code.
  process.env.ASKEE_SECOND_CHECKER ??= 'skip'
  process.env.CARGO_PROFILE_RELEASE_OPT_LEVEL ??= '1'
  process.env.CARGO_PROFILE_RELEASE_LTO ??= 'off'
}

let failed = ''
if (isCi) await run([SYSTEM_PACKAGES])
await Promise.all([run([BUILD]), run(CHECKS)])
await Promise.all([run(isHeavy ? [TEST_PROGRAMS] : []), run(isCi ? [OTHER_LINTERS] : [])])
await run(isHeavy ? [TESTS, HEAVY] : [TESTS])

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
process.exit(failed === '' && tests.passed > 0 ? 0 : 1)

/** Runs the steps in order, until any step fails. */
async function run(steps: readonly Step[]): Promise<void> {
  for (const [name, command, ...args] of steps) {
    if (failed !== '') return
    const begun = performance.now()
    process.stdout.write(`── ${name}\n`)
    const stdio: StdioOptions = ['ignore', 'inherit', 'inherit']
    // Windows needs a shell for npm's commands, and the shell does not quote arguments.
    const child =
      process.platform === 'win32'
        ? spawn([command, ...args.map((arg) => `"${arg}"`)].join(' '), { stdio, shell: true })
        : spawn(command, args, { stdio })
    const [status] = await once(child, 'close')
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
