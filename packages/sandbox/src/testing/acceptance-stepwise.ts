import type { Fuel } from '@askee/core'
import { withPauseAtFuel } from '@askee/wasm'
import * as fc from 'fast-check'
import { expect, it } from 'vitest'
import { encodeTaskCheckpoint, extractCheckpointState } from '../checkpoint.ts'
import type { Checkpoint, ExecutionOutcome, Executor } from '../executor.ts'
import {
  buildExecutionRequest,
  DEFAULT_TEST_LIMITS,
  executeToOutcome,
  formatOutcome,
  type RequestOverrides,
} from './run.ts'
import { buildInstrumentedTask, buildTaskFromInstructions } from './wat.ts'

/**
 * Builds a stepwise task that counts down from its first input byte, and has every kind of state that a checkpoint must save.
 * Each step writes output and mixes the counter into the memory and into unexported globals of every type. One global holds a NaN
 * with a payload. The first step also grows the memory, and the start function counts how often it is called.
 * @param pause how many times each step loops, so that a checkpoint request has time to arrive
 */
export function buildCountdownTask(pause: number): Promise<Uint8Array> {
  return buildInstrumentedTask({
    body: `
      (global $started (mut i32) (i32.const 0))
      (global $starts (mut i32) (i32.const 0))
      (global $left (mut i64) (i64.const 0))
      (global $odd (mut f32) (f32.const nan:0x200001))
      (global $root (mut f64) (f64.const 1e-300))
      (start $init)
      (func $init (global.set $starts (i32.add (global.get $starts) (i32.const 1))))
      (func (export "step") (result i32) (local i32)
        (if (i32.eqz (global.get $started)) (then
          (drop (call $input_read (i32.const 0) (i32.const 0) (i32.const 1)))
          (global.set $left (i64.load8_u (i32.const 0)))
          (global.set $odd (f32.reinterpret_i32 (i32.const 0x7fa54321)))
          (drop (memory.grow (i32.const 1)))
          (global.set $started (i32.const 1))))
        (global.set $root (f64.sqrt (f64.add (global.get $root) (f64.convert_i64_u (global.get $left)))))
        (f64.store (i32.const 70000) (global.get $root))
        (i32.store (i32.const 70008) (i32.add (i32.reinterpret_f32 (global.get $odd)) (global.get $starts)))
        (i32.store (i32.const 66500) (i32.add (i32.load (i32.const 66500)) (i32.wrap_i64 (global.get $left))))
        (i32.store (i32.const 70000) (i32.xor (i32.load (i32.const 70004)) (i32.load (i32.const 66500))))
        (call $output_write (i32.const 70000) (i32.const 12))
        (loop $wait (br_if $wait (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const ${pause}))))
        (global.set $left (i64.sub (global.get $left) (i64.const 1)))
        (i64.gt_s (global.get $left) (i64.const 0)))`,
  })
}

/** Runs a task to its end, checkpointing and resuming it after each of the `delays` (in milliseconds). */
async function runInPieces(executor: Executor, module: Uint8Array, delays: readonly number[]) {
  const seen: Checkpoint[] = []
  let resumeFrom: Checkpoint | undefined
  for (const delay of [...delays, null]) {
    const changes = { input: INPUT, ...(resumeFrom && { resumeFrom }) }
    const execution = await executor.execute(buildExecutionRequest(module, changes))
    if (delay !== null) {
      // With no delay the request is sent with the task; on a busy machine it could otherwise arrive too late.
      if (delay > 0) await new Promise((resolve) => setTimeout(resolve, delay))
      await execution.checkpoint()
    }
    const outcome: ExecutionOutcome = await execution.outcome
    if (outcome.kind !== 'checkpointed') return { outcome, seen }
    resumeFrom = outcome.checkpoint
    seen.push(resumeFrom)
  }
  throw new Error('unreachable: the last piece is never interrupted')
}

/** Returns a checkpoint taken partway through `module`. */
async function interrupted(executor: Executor, module: Uint8Array): Promise<Checkpoint> {
  const { seen } = await runInPieces(executor, module, [0])
  if (seen[0] === undefined) throw new Error('expected a checkpoint')
  return seen[0]
}

/** Loop iterations that slow each step down, so that even on a busy machine a checkpoint request arrives before the task ends. */
const PAUSE = 3_000_000
/** Options of tests that take long on a busy machine, because tasks have low priority. */
const SLOW = { timeout: 240_000 }
const INPUT = Uint8Array.of(100)

/** Tests the checkpoints of stepwise tasks. */
export function registerStepwiseTaskTests(executor: Executor): void {
  const run = (module: Uint8Array, changes: RequestOverrides = {}) =>
    executeToOutcome(executor, module, { input: INPUT, ...changes })

  it('WSM-5 calls the step export of a stepwise task until it returns 0', async () => {
    const outcome = await run(await buildCountdownTask(1), { input: Uint8Array.of(3) })
    expect(outcome).toMatchObject({ kind: 'completed', result: { trap: null } })
    expect(outcome.kind === 'completed' && outcome.result.output.byteLength).toBe(3 * 12)
  })

  it('WSM-7 checkpoints a task at the end of the step that reaches the fuel count stopAt', async () => {
    const module = await buildCountdownTask(10)
    const stopAt = async (fuel: bigint, resumeFrom?: Checkpoint) => {
      const outcome = await run(module, { stopAt: fuel as Fuel, ...(resumeFrom && { resumeFrom }) })
      if (outcome.kind !== 'checkpointed')
        throw new Error(`expected a checkpoint, received ${formatOutcome(outcome)}`)
      return outcome
    }
    const [early, late] = [await stopAt(10_000n), await stopAt(20_000n)]
    expect(late.fuel).toBeGreaterThanOrEqual(20_000n)
    expect(late.fuel).toBeLessThan(20_500n)
    expect(await stopAt(late.fuel, early.checkpoint)).toEqual(late)
  })

  it('GOV-7 reports a fault, not a result, if the memory of a task grows beyond processBytes', async () => {
    const module = await buildInstrumentedTask({
      pages: [1, 2048],
      body: '(func (export "run") (drop (memory.grow (i32.const 1200))))',
    })
    const within = async (mebibytes: number) => {
      const limits = { memoryBytes: 2048 * 65_536, processBytes: mebibytes * 2 ** 20 }
      return formatOutcome(await executeToOutcome(executor, module, { limits }))
    }
    expect(await within(64)).toBe('fault/host-memory')
    expect(await within(80)).toMatch(/^ null/)
  })

  it('WSM-5 a task interrupted anywhere ends with the same result', SLOW, async () => {
    const module = await buildCountdownTask(PAUSE)
    const whole = formatOutcome(await run(module))
    let interruptions = 0
    const delays = fc.array(fc.integer({ min: 0, max: 60 }), { maxLength: 3 })
    await fc.assert(
      fc.property(delays, async (pieces) => {
        const { outcome, seen } = await runInPieces(executor, module, [0, ...pieces])
        interruptions += seen.length
        expect(formatOutcome(outcome)).toBe(whole)
      }),
      { numRuns: 5 },
    )
    expect(interruptions).toBeGreaterThan(0)
  })

  it('WSM-5 a resumed task traps exactly like an uninterrupted one', SLOW, async () => {
    const module = await buildCountdownTask(PAUSE)
    const limits = { outputBytes: 12 * 99 }
    const resumed = await run(module, { limits, resumeFrom: await interrupted(executor, module) })
    const whole = await run(await buildCountdownTask(PAUSE), { limits })
    expect(whole).toMatchObject({ result: { trap: 'output-too-large' } })
    expect(formatOutcome(resumed)).toBe(formatOutcome(whole))
  })

  it(
    'WSM-5 CMP-8 a task has the same state at a given fuel count, whether or not it was resumed earlier',
    SLOW,
    async () => {
      const module = await buildCountdownTask(1)
      const input = Uint8Array.of(12)
      const whole = await executeToOutcome(executor, module, { input })
      const used = whole.kind === 'completed' ? whole.result.fuel : 0n
      const pausedAt = async (fuel: bigint, state?: Uint8Array): Promise<ExecutionOutcome> => {
        const pausing = withPauseAtFuel(module, DEFAULT_TEST_LIMITS.fuel - fuel)
        const resumeFrom = state && { resumeFrom: encodeTaskCheckpoint(pausing, input, state) }
        const execution = await executor.execute(buildExecutionRequest(pausing, { input, ...resumeFrom }))
        await execution.checkpoint()
        return execution.outcome
      }
      const stateAt = async (fuel: bigint, from?: Uint8Array) => {
        const outcome = await pausedAt(fuel, from)
        if (outcome.kind !== 'checkpointed')
          throw new Error(`expected a checkpoint, received ${outcome.kind}`)
        expect(outcome.fuel).toBeGreaterThanOrEqual(fuel)
        return { reached: outcome.fuel, state: Buffer.from(extractCheckpointState(outcome.checkpoint)) }
      }
      const first = await stateAt(1n)
      const half = (first.reached + used) / 2n
      const later = await stateAt(half)
      expect(later.state.equals(first.state)).toBe(false)
      expect(await stateAt(half, first.state)).toEqual(later)
      expect(formatOutcome(await pausedAt(used + 1n, later.state))).toBe(formatOutcome(whole))
    },
  )

  it('WSM-5 refuses a checkpoint that is corrupt at any offset', async () => {
    const module = await buildCountdownTask(PAUSE)
    const checkpoint = await interrupted(executor, module)
    const expectRefused = async (resumeFrom: Checkpoint) => {
      expect(formatOutcome(await run(module, { resumeFrom }))).toBe('fault/bad-checkpoint')
    }
    const offsets = fc.nat(checkpoint.byteLength - 1)
    await fc.assert(
      fc.property(offsets, fc.integer({ min: 1, max: 255 }), (at, change) =>
        expectRefused(checkpoint.with(at, checkpoint[at]! ^ change)),
      ),
      { numRuns: 20 },
    )
    for (const part of [new Uint8Array(0), checkpoint.subarray(0, 100), checkpoint.subarray(1)])
      await expectRefused(part)
  })

  it('WSM-5 refuses a checkpoint that does not match the module, input or limits', async () => {
    const module = await buildCountdownTask(PAUSE)
    const resumeFrom = await interrupted(executor, module)
    const outcomes = await Promise.all([
      run(await buildCountdownTask(PAUSE + 1), { resumeFrom }),
      run(module, { resumeFrom, input: Uint8Array.of(101) }),
      run(module, { resumeFrom, limits: { fuel: 1n as Fuel } }),
      run(module, { resumeFrom, limits: { outputBytes: 1 } }),
      run(await buildTaskFromInstructions(''), { resumeFrom }),
    ])
    expect(outcomes.map(formatOutcome)).toEqual(Array(5).fill('fault/bad-checkpoint'))
  })

  it('WSM-5 refuses to checkpoint a task that is not stepwise', async () => {
    const module = await buildTaskFromInstructions('(loop (br 0))')
    const execution = await executor.execute(buildExecutionRequest(module))
    await expect(execution.checkpoint()).rejects.toMatchObject({ code: 'sandbox/not-stepwise' })
    await execution.kill('test over')
  })
}
