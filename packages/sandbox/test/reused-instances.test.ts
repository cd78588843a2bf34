import { digestOf, type Fuel } from '@askee/core'
import { MIB } from '@askee/core/units'
import { instrument } from '@askee/wasm'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { createStallFreeTime } from '../../core/test/stall-free-time.ts'
import {
  createNativeExecutor,
  createPortableExecutor,
  createSandboxedV8Executor,
  type ExecutionOutcome,
  type Executor,
  locateNativeBinaries,
  type SharedImageReader,
} from '../src/index.ts'
import {
  buildExecutionRequest,
  buildManuallyMeteredTask,
  compileWatText,
  formatOutcome,
  type RequestOverrides,
} from '../src/testing/index.ts'
import { quietLogger } from './quiet-logger.ts'
import { locateWardenForV8 } from './support/locate-v8.ts'
import { raiseSandboxPriority } from './support/sandbox-priority.ts'

const time = createStallFreeTime()
const components = { clock: time, timers: time, logger: quietLogger }
const [binaries, v8] = [locateNativeBinaries(), locateWardenForV8()]
const executors: [string, Executor][] = [
  ['portable', createPortableExecutor(components, { spares: 0, niceness: 0 })],
]
if (!('missing' in v8))
  executors.push(['v8', createSandboxedV8Executor(components, { warden: v8.warden, spares: 0 })])
if (!('missing' in binaries))
  executors.push(['native', createNativeExecutor(components, { binaries, spares: 0, mostSpares: 0 })])

const limits = { fuel: 1_000_000n as Fuel, memoryBytes: 128 * MIB, processBytes: 64 * MIB, outputBytes: MIB }
/** How the task ends, by the length of its input. */
const ENDINGS = [
  ['', null],
  ['(drop (memory.grow (i32.const 1))) (i32.store (i32.const 200000) (i32.const 1))', null],
  ['(drop (i32.load (i32.const 200000)))', 'memory-out-of-bounds'],
  ['(call $spin (i32.const 9000)) unreachable', 'unreachable'],
  ['(call $spin (i32.const 0))', 'out-of-fuel'],
  ['(call $recurse)', 'stack-overflow'],
  ['(call $write (i32.const -1) (i32.const 9))', 'memory-out-of-bounds'],
] as const
/** Outputs its globals, a byte of shared data and all of its memory. It then overwrites the globals and the memory. */
const TASK = await compileWatText(`(module
  (import "askee" "input_size" (func $size (result i32)))
  (import "askee" "output_write" (func $write (param i32 i32)))
  (import "askee" "shared_read" (func $shared (param i32 i64 i32) (result i32)))
  (memory (export "memory") 3 2048) (data (i32.const 70000) "data")
  (global $float (mut f32) (f32.const nan:0x1234)) (global $vector (mut v128) (v128.const i64x2 1 2))
  (func $start (i32.store (i32.const 40) (i32.const 7))) (start $start)
  (func $spin (param i32) (loop (br_if 0 (local.tee 0 (i32.sub (local.get 0) (i32.const 1))))))
  (func $recurse (call $recurse))
  (func (export "run")
    (drop (call $shared (i32.const 0) (i64.const 0) (i32.const 1)))
    (f32.store (i32.const 4) (global.get $float)) (v128.store (i32.const 8) (global.get $vector))
    (call $write (i32.const 0) (i32.shl (memory.size) (i32.const 16)))
    (memory.fill (i32.const 0) (i32.const 255) (i32.const 196608))
    (global.set $float (f32.const 1)) (global.set $vector (v128.const i64x2 3 4))
    ${ENDINGS.map(([code], i) => `(if (i32.eq (call $size) (i32.const ${i})) (then ${code}))`).join(' ')}
    (if (i32.eq (call $size) (i32.const 99)) (then (drop (memory.grow (i32.const 1024)))))))`)

function summarize(outcome: ExecutionOutcome): string {
  if (outcome.kind === 'checkpointed') return digestOf(outcome.checkpoint)
  if (outcome.kind !== 'completed') return formatOutcome(outcome)
  return `${digestOf(outcome.result.output)} ${outcome.result.trap} ${outcome.result.fuel}`
}

describe.runIf(process.platform === 'linux').each(executors)('a resettable module (%s)', (name, executor) => {
  let stopRaising = (): void => {}
  beforeAll(() => {
    stopRaising = raiseSandboxPriority()
    return executor.start()
  })
  afterAll(async () => {
    await executor.stop()
    stopRaising()
  })

  async function run(module: Uint8Array, changes: RequestOverrides = {}): Promise<ExecutionOutcome> {
    const execution = await executor.execute(
      buildExecutionRequest(module, { series: 'a', limits, ...changes }),
    )
    const outcome = await execution.outcome
    await execution.usage()
    return outcome
  }

  it.each([false, true])(
    'SBX-1 has the memory, trap and fuel of a new instance after any task (checkpoints: %s)',
    async (checkpoints) => {
      const runAll = async (runtimeFrom: number): Promise<string[]> => {
        const { bytes } = instrument(TASK, { checkpoints, sliceFuel: 5000, runtimeFrom })
        const outcomes: ExecutionOutcome[] = []
        for (const length of [...ENDINGS.keys(), 0])
          outcomes.push(await run(bytes, { input: new Uint8Array(length) }))
        const input = new Uint8Array(3)
        const stopped = await run(bytes, { input, stopAt: 30_000n as Fuel })
        expect(stopped.kind).toBe(checkpoints ? 'checkpointed' : 'completed')
        // The first continues in the paused instance, and the second restores the checkpoint into a used one.
        const resumed = { input, ...(stopped.kind === 'checkpointed' && { resumeFrom: stopped.checkpoint }) }
        return [...outcomes, stopped, await run(bytes, resumed), await run(bytes, resumed)].map(summarize)
      }
      const fresh = await runAll(Number.POSITIVE_INFINITY)
      for (const [i, [, trap]] of ENDINGS.entries()) expect(fresh[i]).toContain(` ${trap} `)
      expect(await runAll(0)).toEqual(fresh)
    },
  )

  // Only V8 reuses instances.
  if (name !== 'native')
    it('SBX-1 keeps its instance until its memory grows, and never for another series', async () => {
      // This reset leaves a counter of the instance's tasks alone.
      const module = await buildManuallyMeteredTask(
        `(global.set $tasks (i64.add (global.get $tasks) (i64.const 1))) (call $burn (global.get $tasks))
      (drop (memory.grow (call $input_size)))`,
        '(global $tasks (mut i64) (i64.const 0)) (func (export "askee_reset"))',
      )
      const counts: string[] = []
      for (const changes of [{}, { input: Uint8Array.of(1) }, {}, {}, { series: 'b' }])
        counts.push(formatOutcome(await run(module, changes)))
      expect(counts).toEqual([1, 2, 1, 2, 1].map((count) => ` null ${count}`))
    })

  it('SBX-1 reads an image again unless the last task of its series had the same one', async () => {
    const { bytes } = instrument(TASK, { runtimeFrom: 0 })
    const reads: number[] = []
    for (const [value, hasId, series] of [
      [1, true, 'a'],
      [1, true, 'a'],
      [2, true, 'a'],
      [3, false, 'a'],
      [4, false, 'a'],
      [2, true, 'a'],
      [2, true, 'b'],
    ] as const) {
      const content = Uint8Array.of(value)
      const read = async (): Promise<Uint8Array> => {
        reads.push(value)
        return content
      }
      const shared: SharedImageReader = { size: 1, read, ...(hasId && { id: digestOf(content) }) }
      const generous = { ...limits, memoryBytes: 512 * MIB, processBytes: 512 * MIB }
      const outcome = await run(bytes, { shared, series, limits: generous })
      expect(outcome.kind === 'completed' ? outcome.result.output[0] : outcome).toBe(value)
    }
    expect(reads).toEqual([...(name === 'native' ? [1] : []), 1, 2, 3, 4, 2, 2])
  })

  it('SBX-1 cannot exceed the memory limit in a used instance', async () => {
    const { bytes } = instrument(TASK, { runtimeFrom: 0 })
    // A cache for this image would exceed the limit too.
    const shared = { id: digestOf(bytes), size: 1, read: async () => Uint8Array.of(1) }
    const changes = { shared, limits: { ...limits, fuel: 1_000_000_000n as Fuel } }
    expect((await run(bytes, changes)).kind).toBe('completed')
    expect(summarize(await run(bytes, { ...changes, input: new Uint8Array(99) }))).toBe('fault/host-memory')
  })
})
