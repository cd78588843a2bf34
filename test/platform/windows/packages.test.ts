import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join, win32 } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, expect, it } from 'vitest'
import { WINDOWS_CHECKOUT } from './prepare.ts'
import {
  bootWine,
  runInWine,
  shutDownWine,
  startInWine,
  toWindowsPath,
  WINDOWS_NODE_EXECUTABLE,
  WINE_DRIVE_DIRECTORY,
  type WindowsProcess,
} from './wine.ts'
import { KNOWN_WINE_FAILURE_PATTERNS } from './wine-gaps.ts'

interface Report {
  readonly numPassedTests: number
  readonly numPendingTests: number
  readonly testResults: readonly {
    readonly name: string
    readonly message: string
    readonly assertionResults: readonly { fullName: string; status: string; failureMessages: string[] }[]
  }[]
}

const REPORT = join(WINE_DRIVE_DIRECTORY, 'packages.json')
const LOG = fileURLToPath(new URL('../../../dist/windows-packages.log', import.meta.url))
const PROGRESS_PERIOD_MS = 20_000
const named: readonly string[] = JSON.parse(process.env.ASKEE_WINE_TESTS ?? '[]')

afterAll(shutDownWine)

it("CLI-1 the workspaces' tests pass under Wine, except those that need something that Wine lacks", {
  timeout: 4 * 3_600_000,
}, async () => {
  rmSync(REPORT, { force: true })
  await bootWine()
  await runInWine([WINDOWS_NODE_EXECUTABLE, 'scripts/build.ts', '--quiet'], {
    cwd: WINDOWS_CHECKOUT,
  })
  const vitest = [
    WINDOWS_NODE_EXECUTABLE,
    'node_modules/vitest/vitest.mjs',
    'run',
    '--config=test/platform/windows/workspaces.config.ts',
    '--maxWorkers=2',
    '--reporter=verbose',
    '--reporter=json',
  ]
  const filters = named.length > 0 ? named : ['packages/']
  const tests = startInWine([...vitest, `--outputFile.json=${toWindowsPath(REPORT)}`, ...filters], {
    cwd: WINDOWS_CHECKOUT,
  })
  const progress = setInterval(() => reportProgress(tests), PROGRESS_PERIOD_MS)
  const { stderr } = await tests.exited.finally(() => clearInterval(progress))
  reportProgress(tests)
  const report: Report = JSON.parse(readFileSync(REPORT, 'utf8'))
  const failures = report.testResults.flatMap(({ name, message, assertionResults }) => {
    const file = toProjectPath(name)
    const failed = assertionResults.filter(({ status }) => status === 'failed')
    return [
      ...(message === '' ? [] : [`${file}: ${message}`]),
      ...failed.map(
        ({ fullName, failureMessages }) => `${file}: ${fullName}: ${failureMessages[0]?.split('\n')[0]}`,
      ),
    ]
  })
  for (const { name, assertionResults } of report.testResults)
    for (const { fullName, status } of assertionResults)
      if (status === 'skipped') process.stdout.write(`skipped: ${toProjectPath(name)}: ${fullName}\n`)
  for (const failure of failures.filter(isKnownGap)) process.stdout.write(`known gap of Wine: ${failure}\n`)
  process.stdout.write(
    `${report.numPassedTests} passed, ${report.numPendingTests} skipped, ${failures.length} failed\n`,
  )
  expect(report.numPassedTests, stderr).toBeGreaterThan(0)
  expect(failures.filter((failure) => !isKnownGap(failure))).toEqual([])
})

function toProjectPath(windowsPath: string): string {
  return win32.relative(toWindowsPath(WINDOWS_CHECKOUT), windowsPath).replaceAll('\\', '/')
}

function isKnownGap(failure: string): boolean {
  return KNOWN_WINE_FAILURE_PATTERNS.some((gap) => gap.test(failure))
}

/** Saves the output so far in the log, and prints how many tests have ended. */
function reportProgress(tests: WindowsProcess): void {
  const { stdout, stderr } = tests.output()
  mkdirSync(dirname(LOG), { recursive: true })
  writeFileSync(LOG, stdout + stderr)
  const count = (mark: string) => stdout.split(`\n ${mark} `).length - 1
  process.stdout.write(`so far ${count('✓')} passed and ${count('×')} failed: see ${LOG}\n`)
}
