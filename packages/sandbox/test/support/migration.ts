import { digestOf, type Fuel } from '@askee/core'
import { instrument } from '@askee/wasm'
import { generateModule, Prng } from '@askee/wasm/testing'
import { expect } from 'vitest'
import type { Checkpoint, ExecutionOutcome, ExecutionRequest, Executor } from '../../src/index.ts'
import { formatOutcome } from '../../src/testing/index.ts'
import { buildRequestForSeed } from './generated.ts'

export interface ExecutorPair {
  readonly portable: Executor
  readonly native: Executor
}

function summary(outcome: ExecutionOutcome): string {
  return outcome.kind === 'checkpointed'
    ? `${digestOf(outcome.checkpoint)} ${outcome.fuel}`
    : formatOutcome(outcome)
}

/**
 * Checks that checkpoints do not change the result of a task that exports `run`. The task first runs without interruption. It
 * then runs as a resumable task on both engines and stops at random fuel counts. After each stop, each engine resumes from the
 * other engine's checkpoint. The engines' checkpoints must be equal, and so must all results.
 *
 * @param source the module before instrumentation
 * @returns the number of times that the task was resumed
 */
export async function expectSameResultAfterResume(
  { portable, native }: ExecutorPair,
  source: Uint8Array,
  request: Omit<ExecutionRequest, 'module'>,
  { seed, stops }: { readonly seed: number; readonly stops: number },
): Promise<number> {
  const whole = await (await portable.execute({ ...request, module: instrument(source).bytes })).outcome
  if (whole.kind !== 'completed') throw new Error(`expected a result, received ${formatOutcome(whole)}`)
  const fuel = Number(whole.result.fuel)
  const random = new Prng(seed)
  const sliceFuel = 1 + Math.floor(fuel / (100 + random.below(900)))
  const compactFrom = seed % 2 === 0 ? Infinity : 0
  const options = { checkpoints: true, sliceFuel, compactFrom }
  const { bytes, withoutCheckpoints } = instrument(source, {
    ...options,
    optimize: seed % 4 === 0 ? 'stress' : true,
  })
  // For two seeds in three, one engine runs the unoptimized module, as a released volunteer does.
  const modules = [0, 1].map((engine) =>
    engine === seed % 3 ? instrument(source, { ...options, optimize: false }).bytes : bytes,
  )
  expect(withoutCheckpoints).toBeUndefined()

  const points = Array.from({ length: stops }, () => Math.floor((fuel * random.below(1000)) / 1000))
  let checkpoints: Checkpoint[] = []
  for (const [index, point] of [...points.sort((a, b) => a - b), undefined].entries()) {
    const outcomes = await Promise.all(
      [portable, native].map(async (executor, engine) => {
        const [module, resumeFrom] = [modules[engine]!, checkpoints[1 - engine]]
        const stop = point === undefined ? {} : { stopAt: BigInt(point) as Fuel }
        return (await executor.execute({ ...request, module, ...stop, ...(resumeFrom && { resumeFrom }) }))
          .outcome
      }),
    )
    const [onV8, onWasmtime] = outcomes.map(summary)
    expect(onWasmtime, `seed ${seed}, stop ${index}`).toBe(onV8)
    checkpoints = outcomes.flatMap((outcome) => (outcome.kind === 'checkpointed' ? [outcome.checkpoint] : []))
    if (checkpoints.length > 0) continue
    expect(onV8, `seed ${seed}`).toBe(formatOutcome(whole))
    return index
  }
  throw new Error('expected the last run to end')
}

/** Runs `expectSameResultAfterResume` on generated modules. */
export async function expectGeneratedTasksResume(
  engines: ExecutorPair,
  seeds: readonly number[],
): Promise<void> {
  let resumed = 0
  for (const seed of seeds) {
    const { input, limits } = buildRequestForSeed(seed)
    const source = generateModule(seed, {
      forOptimizer: true,
      ...(seed % 11 === 0 && { calls: 1_000_000_000 }),
    })
    resumed += await expectSameResultAfterResume(engines, source, { input, limits }, { seed, stops: 2 })
  }
  expect(resumed).toBeGreaterThan(seeds.length / 2)
}
