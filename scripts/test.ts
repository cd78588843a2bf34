/**
 * Builds what the tests need, and runs them. CONTRIBUTING.md describes the commands.
 * - No argument (`npm test`): the linter, the types, unused code, and the tests of `packages`, `apps` and `test/meta`.
 *   Outside CI, it leaves out what has passed with the same inputs, unless it gets `--force`.
 * - `e2e [ARGUMENT…]`: the tests of `test/e2e`. The arguments are those of vitest, such as a part of a path.
 * - `platform NAME [ARGUMENT…]`: the folder `test/platform/NAME`.
 * - `soak [--restart] [ARGUMENT…]`: the first two at full size, and `test/soak`. Without arguments, it resumes an unfinished run on the same sources.
 *
 * `--record` updates the recorded durations.
 */

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, existsSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { resolve } from 'node:path'
import { freshBundle } from '../apps/cli/bin/bundle.js'
import { listPassedFiles, locateProgressFile, readProgress } from '../test/runner/progress.ts'
import { pruneResults } from '../test/runner/results.ts'
import { planTurbo } from './turbo.ts'

/** Receives what the tests and their programs write to standard error. It is printed only after a failure. */
const LOG = 'test.log'
/** Receives each file's time and the skipped tests of a soak run that has passed, including the runs that it resumed. */
const SOAK_LOG = 'soak.log'
const RESULTS = resolve('node_modules/.cache/test-results.json')
const isCi = process.env.CI === 'true'
const isRecording = process.argv.includes('--record')
const [command, ...args] = process.argv.slice(2).filter((arg) => arg !== '--record')

if (command === undefined || command === '--force') {
  await Promise.all([build(), checkSources()])
  await runTests('tests', ['--project=unit*', ...(isCi ? [] : useResults())], isCi ? undefined : LOG)
} else if (command === 'e2e') {
  await build()
  await runTests('end-to-end tests', ['--project=e2e*', ...args])
} else if (command === 'platform') await testPlatform(args)
else if (command === 'soak') await soak()
else fail('npm test takes no paths. See test:e2e, test:platform and test:soak, or use npx vitest run PATH', 2)

async function build(): Promise<void> {
  await run('build', [process.execPath, 'scripts/build.ts', '--all', '--quiet'])
  // The build only warns about these, because Askee still starts without them.
  if (isCi && (freshBundle() === undefined || existsSync('packages/workloads/build/failed.txt')))
    fail('CI needs the bundle and every workload, but one was not built', 1)
  // Only CI requires Rust. Elsewhere, the tests that need these programs are skipped without it.
  if (!isCi && (process.env.ASKEE_NATIVE === 'skip' || !existsSync('native-sandbox/target/release'))) return
  const flags = ['--escape', '--quiet', ...(isCi ? [] : ['--optional'])]
  await run('native sandbox and its attackers', [process.execPath, 'scripts/build-native.ts', ...flags])
}

async function checkSources(): Promise<void> {
  const tasks = ['lint', 'typecheck', 'unused', 'unused:production', '--filter=//']
  if (command === '--force') tasks.push('--force')
  await run('lint, types and unused code', [process.execPath, 'scripts/turbo.ts', ...tasks])
  await run('requirements page', [process.execPath, 'scripts/requirements.ts'])
}

/** Leaves out the test files whose inputs are unchanged since they passed. Returns the options for vitest. */
function useResults(): string[] {
  const prune = (): void => {
    const { tasks } = planTurbo(['test', 'test:meta'])
    const tests = tasks.filter(({ task }) => task.startsWith('test'))
    const hashes = tests.map(({ directory, hash }) => [directory.replace('\\', '/') || 'test/meta', hash])
    pruneResults(RESULTS, Object.fromEntries(hashes))
  }
  if (command === '--force' || isRecording) rmSync(RESULTS, { force: true })
  process.env.ASKEE_TEST_RESULTS = RESULTS
  prune()
  // A file that was edited during the run may have been tested in either version.
  process.once('exit', prune)
  return ['--reporter=./test/runner/results.reporter.ts', '--passWithNoTests']
}

async function soak(): Promise<void> {
  process.env.ASKEE_CASES ??= 'thorough'
  const selection = args.filter((arg) => arg !== '--restart')
  if (selection.length > 0) {
    await build()
    return runTests('tests at full size', selection)
  }
  const progress = locateProgressFile()
  if (args.includes('--restart')) rmSync(progress, { force: true })
  process.env.ASKEE_TEST_PROGRESS = progress
  const resumed = listPassedFiles().length
  if (resumed > 0)
    console.log(`Resuming: ${resumed} test files have passed already. --restart runs them again.`)
  console.log(`Progress is recorded in ${progress}`)
  const skippedEarlier = readProgress().filter((line) => line.startsWith('skipped: '))
  await Promise.all([build(), checkSources()])
  await runTests('all tests at full size', [
    '--reporter=./test/runner/progress.reporter.ts',
    '--passWithNoTests',
  ])
  if (skippedEarlier.length > 0) console.log(['Before the run was resumed:', ...skippedEarlier].join('\n'))
  copyFileSync(progress, SOAK_LOG)
  rmSync(progress)
  console.log(`${SOAK_LOG} lists each file's time in seconds, and every skipped test.`)
}

/** Runs the platform's own program, or else its test files. */
async function testPlatform([name = '', ...rest]: readonly string[]): Promise<void> {
  const names = readdirSync('test/platform').filter((entry) => !entry.includes('.'))
  if (!names.includes(name)) fail(`Usage: npm run test:platform -- ${names.join('|')} [ARGUMENT…]`, 2)
  const folder = `test/platform/${name}/`
  await build()
  if (existsSync(`${folder}main.ts`)) await run(name, [process.execPath, `${folder}main.ts`, ...rest])
  else if (existsSync(`${folder}main.sh`)) await run(name, ['sh', `${folder}main.sh`, ...rest])
  else await runTests(name, ['--config=test/platform/vitest.config.ts', `--dir=${folder}`, ...rest])
}

function runTests(name: string, options: readonly string[], log?: string): Promise<void> {
  const reporters = [
    log === undefined ? 'default' : 'minimal',
    ...(isRecording ? ['./test/runner/durations.reporter.ts'] : []),
    './test/runner/summary.reporter.ts',
  ].map((reporter) => `--reporter=${reporter}`)
  return run(name, [process.execPath, 'node_modules/vitest/vitest.mjs', 'run', ...reporters, ...options], log)
}

/** Runs a step, and ends this script if the step fails. */
async function run(name: string, [program = '', ...words]: readonly string[], log?: string): Promise<void> {
  const begun = performance.now()
  console.log(`── ${name}${log === undefined ? '' : ` (diagnostics in ${log})`}`)
  const errors = log === undefined ? 'inherit' : openSync(log, 'w')
  const [status] = await once(spawn(program, words, { stdio: ['ignore', 'inherit', errors] }), 'close')
  const seconds = ((performance.now() - begun) / 1000).toFixed(1)
  if (status === 0) return console.log(`   ${name}: ok in ${seconds} s`)
  if (log !== undefined) process.stderr.write(readFileSync(log))
  fail(`   ${name}: FAILED in ${seconds} s`, 1)
}

function fail(message: string, code: number): never {
  console.error(message)
  process.exit(code)
}
