import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { createFastestEngineExecutor } from '../src/fastest-engine.ts'
import {
  createNativeExecutor,
  createPortableExecutor,
  type ExecutionRequest,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import { decodeExitFrame } from '../src/native/warden-frames.ts'
import {
  buildExecutionRequest,
  buildTaskFromInstructions,
  executeToOutcome,
  formatOutcome,
  type RequestOverrides,
} from '../src/testing/index.ts'
import { buildManuallyMeteredTask } from '../src/testing/wat.ts'
import { testComponents } from './quiet-logger.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const binaries = locateNativeBinaries()
const WRITE = '(call $output_write (i32.const 0) (i32.const 4))'
const LARGE = `(data "${'a'.repeat(512 * 1024)}")`
/** wasmtime's compiler needs memory for each pair of a local and a block, which exceeds `LITTLE_MEMORY`. */
const UNCOMPILABLE = `(func (local ${'i32 '.repeat(5000)}) ${'(block)'.repeat(20_000)}
  ${Array.from({ length: 5000 }, (_, local) => `(local.set ${local} (i32.const 1))`).join('')})`
const LITTLE_MEMORY = { limits: { processBytes: 64 * 1024 * 1024 } }

describe.skipIf('missing' in binaries)('the executor that picks the faster engine', () => {
  const portable = createPortableExecutor(testComponents)
  let onV8 = 0
  let isV8Here = true
  let onV8Request: (() => void) | undefined
  const v8: Executor = {
    start: () => portable.start(),
    stop: () => portable.stop(),
    describe: () => portable.describe(),
    execute: (request: ExecutionRequest) => {
      onV8 += 1
      onV8Request?.()
      return portable.execute(request)
    },
  }
  const create = () =>
    createFastestEngineExecutor(
      createNativeExecutor(testComponents, { binaries: binaries as never }),
      async () => {
        if (isV8Here) await v8.start()
        return isV8Here ? v8 : null
      },
    )
  const executor = create()
  const stopRaising = raiseSandboxPriority()
  beforeAll(() => executor.start())
  afterAll(async () => {
    await executor.stop()
    stopRaising()
  })

  /** Whether V8 ran the task. */
  async function isOnV8(module: Uint8Array, changes: RequestOverrides = {}, on: Executor = executor) {
    onV8 = 0
    expect(formatOutcome(await executeToOutcome(on, module, changes))).toMatch(/^00000000 null \d+$/)
    return onV8 === 1
  }

  it('SBX-3 starts V8 once, ahead of the first task that is likely to need it', () => {
    const startV8 = vi.fn(async () => null)
    const unused = createFastestEngineExecutor(portable, startV8)
    unused.prepare?.(60_000)
    expect(startV8).not.toHaveBeenCalled()
    for (const hours of [1, 8]) unused.prepare?.(hours * 3_600_000)
    expect(startV8).toHaveBeenCalledOnce()
  })

  it('SBX-3 runs large modules on V8, and others on wasmtime', async () => {
    expect(await isOnV8(await buildTaskFromInstructions(WRITE, LARGE))).toBe(true)
    expect(await isOnV8(await buildTaskFromInstructions(WRITE))).toBe(false)
  })

  it('SBX-3 uses V8 for tasks with a long time limit, until their module has proved to finish quickly', async () => {
    const module = await buildTaskFromInstructions(WRITE)
    const changes = { limits: { wallTime: 8 * 3_600_000 } }
    expect(await isOnV8(module, changes)).toBe(true)
    await expect.poll(() => isOnV8(module, changes)).toBe(false)
  })

  it('SBX-3 uses wasmtime even for a large module if the request asks for the engine that describe() reports', async () => {
    expect(await isOnV8(await buildTaskFromInstructions(WRITE, LARGE), { engine: 'described' })).toBe(false)
  })

  it('SBX-3 falls back to V8 if wasmtime cannot compile a module, and starts its next task there', async () => {
    const module = await buildManuallyMeteredTask(WRITE, UNCOMPILABLE)
    expect(await isOnV8(module, LITTLE_MEMORY)).toBe(true)
    const next = await executor.execute(buildExecutionRequest(module, LITTLE_MEMORY))
    expect(onV8).toBe(2)
    await next.outcome
  })

  it.for([
    { signal: 5, kind: 'completed' },
    { signal: 9, kind: 'fault' },
  ])(
    'SBX-3 falls back to wasmtime if V8 crashes, but not if it is killed: signal $signal',
    async ({ signal, kind }) => {
      const fault = decodeExitFrame(Uint8Array.of(1, signal, 0, 0, 0, 0))
      const ended = {
        outcome: Promise.resolve({ kind: 'fault', ...fault }),
        usage: async () => ({ cpuTime: 1 }),
      }
      vi.spyOn(v8, 'execute').mockResolvedValueOnce(ended as never)
      const module = await buildTaskFromInstructions(WRITE, LARGE)
      expect(await executeToOutcome(executor, module)).toMatchObject({ kind })
    },
  )

  it('SBX-3 reports the failed compiler if the task must run on wasmtime', async () => {
    const module = await buildManuallyMeteredTask(WRITE, UNCOMPILABLE)
    const outcome = await executeToOutcome(executor, module, { ...LITTLE_MEMORY, engine: 'described' })
    expect(outcome).toMatchObject({
      code: 'fault/module',
      message: expect.stringContaining('could not be compiled'),
    })
  })

  it('SBX-5 a freeze during the change of engine applies to the second attempt, and so does a kill', async () => {
    const module = await buildManuallyMeteredTask('(loop (br 0))', UNCOMPILABLE)
    const task = await executor.execute(buildExecutionRequest(module, LITTLE_MEMORY))
    await new Promise<void>((resolve) => {
      onV8Request = resolve
    })
    await task.freeze()
    await expect.poll(async () => (await task.usage()).frozenTime).toBeGreaterThan(0)
    await task.kill('revoked')
    expect(await task.outcome).toEqual({ kind: 'killed', reason: 'revoked' })
  })

  it('SBX-3 uses wasmtime if V8 cannot be sandboxed', async () => {
    isV8Here = false
    const alone = create()
    await alone.start()
    expect(await isOnV8(await buildTaskFromInstructions(WRITE, LARGE), {}, alone)).toBe(false)
    await alone.stop()
  })
})
