import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type ExecutorPolicy, locateNativeBinaries } from '@askee/sandbox'
import { compileWatText } from '@askee/sandbox/testing'
import { expect, it, onTestFinished } from 'vitest'
import { DEFAULT_RUN_OPTIONS, planJob, runJobLocally } from '../src/index.ts'

/** V8's compiler needs memory for each pair of a local and a branch target, which exceeds the limit of the process. */
const UNCOMPILABLE_ON_V8 = `(module (memory (export "memory") 1)
  (func (export "run") (local ${'i32 '.repeat(9000)}) (local.set 0 (i32.load (i32.const 0)))
    ${'(block (br_if 0 (local.get 0)))'.repeat(20_000)}))`

it.skipIf(process.platform !== 'linux' || 'missing' in locateNativeBinaries())(
  'SBX-3 a local run falls back to wasmtime if the compiler of V8 fails, unless the user chose V8',
  async () => {
    const root = mkdtempSync(join(tmpdir(), 'askee-fallback-'))
    onTestFinished(() => rmSync(root, { recursive: true }))
    const program = join(root, 'task.wasm')
    writeFileSync(program, await compileWatText(UNCOMPILABLE_ON_V8))
    const context = { emit: () => undefined, root, usesStdio: false }
    const run = async (executor: ExecutorPolicy) =>
      runJobLocally(await planJob(program, [], { ...DEFAULT_RUN_OPTIONS, memoryMb: 16, executor }, context))
    await expect(run('v8')).rejects.toMatchObject({ code: 'run/local' })
    expect(await run('best')).toBe(0)
  },
  120_000,
)
