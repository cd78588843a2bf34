import { execFileSync } from 'node:child_process'
import { cpSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { EngineDescription, ExecutorPolicy } from '@askee/sandbox'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { NATIVE_FOLDER, WINDOWS_CHECKOUT } from './prepare.ts'
import {
  bootWine,
  runInWine,
  shutDownWine,
  toWindowsPath,
  WINDOWS_NODE_EXECUTABLE,
  WINE_DRIVE_DIRECTORY,
} from './wine.ts'

/** The warden and the runner, with the library that stands in for the calls that Wine lacks. */
const SHIMMED_FOLDER = join(WINE_DRIVE_DIRECTORY, 'native with shim')
const SHIM_SOURCE = fileURLToPath(new URL('containment-shim.c', import.meta.url))
const DESCRIBE_EXECUTOR = `
  import { chooseExecutor } from './packages/sandbox/src/index.ts'
  import { testComponents } from './packages/sandbox/test/quiet-logger.ts'
  const executor = chooseExecutor(testComponents, { policy: process.argv[1] })
  await executor.start()
  console.log(JSON.stringify(executor.describe()))
  await executor.stop()`

beforeAll(async () => {
  cpSync(NATIVE_FOLDER, SHIMMED_FOLDER, { recursive: true })
  const library = join(SHIMMED_FOLDER, 'userenv.dll')
  execFileSync('x86_64-w64-mingw32-gcc', ['-shared', SHIM_SOURCE, '-o', library])
  cpSync(library, join(SHIMMED_FOLDER, 'bcryptprimitives.dll'))
  await bootWine()
})
afterAll(shutDownWine)

it('SBX-2 the warden starts wasmtime, and reports that Wine has no AppContainer', async () => {
  const { engine, tier, report } = await describeExecutor('native', SHIMMED_FOLDER)
  expect({ engine, tier }).toEqual({ engine: 'wasmtime', tier: 'process' })
  // This detail means that the query itself succeeded.
  const detail = 'asked for, but not seen in force'
  for (const name of ['app-container', 'less-privileged'])
    expect(report).toContainEqual({ name, state: 'missing', detail })
})

it('SBX-2 falls back to the portable executor when the warden cannot create an AppContainer', async () => {
  expect(await describeExecutor('best', NATIVE_FOLDER)).toMatchObject({
    name: 'portable',
    reason: expect.stringContaining('native containment does not work here'),
  })
})

it("SBX-2 the warden and the runner pass the executors' acceptance suite", async () => {
  await expectTestsToPass('packages/sandbox/test/native.test.ts')
})

it('CLI-1 renames wait for locked files', async () => {
  await expectTestsToPass('packages/core/test/rename.test.ts')
})

async function describeExecutor(policy: ExecutorPolicy, folder: string): Promise<EngineDescription> {
  return JSON.parse(await runNode(['--input-type=module', '--eval', DESCRIBE_EXECUTOR, policy], folder))
}

/** Runs a test file under Wine. A skipped test counts as a failure. */
async function expectTestsToPass(file: string): Promise<void> {
  const report = join(WINE_DRIVE_DIRECTORY, 'native.json')
  const reporters = ['--reporter=verbose', '--reporter=json', `--outputFile.json=${toWindowsPath(report)}`]
  await runNode(['node_modules/vitest/vitest.mjs', 'run', ...reporters, file], SHIMMED_FOLDER)
  const { numPassedTests, numTotalTests } = JSON.parse(readFileSync(report, 'utf8'))
  process.stdout.write(`${file}: ${numPassedTests} passed\n`)
  expect(numPassedTests).toBe(numTotalTests)
}

function runNode(args: readonly string[], nativeFolder: string): Promise<string> {
  const env = { ASKEE_NATIVE_DIR: toWindowsPath(nativeFolder) }
  return runInWine([WINDOWS_NODE_EXECUTABLE, ...args], { cwd: WINDOWS_CHECKOUT, env })
}
