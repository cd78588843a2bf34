/**
 * Everything that must hold: build, form, types, unused code, tests; with `--heavy`, and in CI (`CI=true`), also the proofs that take
 * minutes (`vitest.heavy.config.ts`). The last lines name what failed, and count the tests of both.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const directory = mkdtempSync(join(tmpdir(), 'askee-check-'))
const reports: string[] = []

type Step = readonly [name: string, command: string, ...args: string[]]

const BUILD: Step = ['build', 'node', 'scripts/build.ts', '--all', '--quiet']
/** They read only sources. */
const CHECKS: readonly Step[] = [
  ['format and lint', 'biome', 'check', '--error-on-warnings', '.'],
  ['types', 'tsc', '--noEmit', '-p', 'tsconfig.json'],
  ['types of the window', 'tsc', '--noEmit', '-p', 'apps/dashboard/tsconfig.json'],
  ['unused code', 'knip', '--no-progress', '--no-config-hints'],
  ['requirements page', 'node', 'scripts/requirements.ts'],
]
const TESTS: Step = ['tests', ...vitest()]
/** They stand in for a runner that was taken over; where they cannot be built, what needs them is skipped. */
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
const HEAVY: Step = ['heavy tests', ...vitest('--config', 'vitest.heavy.config.ts')]
const isHeavy = process.argv.includes('--heavy') || process.env.CI === 'true'
if (isHeavy) process.env.ASKEE_CASES ??= 'thorough'
// What CI has time for. `npm run test:heavy` and `--heavy` compare 10,000 modules, kill 500 times, repeat each attempt to escape up to
// 2,000 times, and have both model checkers.
if (process.env.CI === 'true') {
  process.env.ASKEE_DIFFERENTIAL_COUNT ??= '2500'
  process.env.ASKEE_KILLS ??= '100'
  process.env.ASKEE_ESCAPE ??= 'default'
  process.env.ASKEE_SECOND_CHECKER ??= 'skip'
}

let failed = ''
if (process.env.CI === 'true') await run([SYSTEM_PACKAGES])
// Side by side: the first build leaves a processor unused at times, and a mistake of form shows before it ends.
await Promise.all([
  run(isHeavy ? [BUILD, TEST_PROGRAMS] : [BUILD]),
  run(process.env.CI === 'true' ? [...CHECKS, OTHER_LINTERS] : CHECKS),
])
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
// Once more in short: of a long log people, and some runners of CI, see only the end.
for (const { fullName, failureMessages } of results.filter(({ status }) => status === 'failed').slice(0, 5)) {
  const [why = ''] = failureMessages ?? []
  process.stdout.write(`- ${fullName}: ${why.replace(/\s+/g, ' ').slice(0, 200)}\n`)
}
process.stdout.write(`\nTests: ${tests.passed} passed, ${tests.failed} failed, ${tests.skipped} skipped\n`)
process.exit(failed === '' && tests.passed > 0 ? 0 : 1)

/** One after the other. None begins after any step has failed. */
async function run(steps: readonly Step[]): Promise<void> {
  for (const [name, command, ...args] of steps) {
    if (failed !== '') return
    const begun = performance.now()
    process.stdout.write(`── ${name}\n`)
    const child = spawn(command, args, {
      stdio: ['ignore', 'inherit', 'inherit'],
      shell: process.platform === 'win32',
    })
    const [status] = await once(child, 'close')
    const seconds = ((performance.now() - begun) / 1000).toFixed(1)
    process.stdout.write(`   ${name}: ${status === 0 ? 'ok' : 'FAILED'} in ${seconds} s\n`)
    if (status !== 0) failed ||= name
  }
}

function vitest(...args: readonly string[]): [command: string, ...args: string[]] {
  const report = join(directory, `tests-${reports.length}.json`)
  reports.push(report)
  return ['vitest', 'run', ...args, '--reporter=default', '--reporter=json', `--outputFile.json=${report}`]
}

interface Result {
  readonly fullName: string
  readonly status: string
  readonly failureMessages?: readonly string[]
}

/** None when the tests did not come to their end. */
function resultsIn(path: string): readonly Result[] {
  try {
    const report: { testResults: { assertionResults: Result[] }[] } = JSON.parse(readFileSync(path, 'utf8'))
    return report.testResults.flatMap(({ assertionResults }) => assertionResults)
  } catch {
    return []
  }
}
