import { Prng } from '@askee/wasm/testing'
import { afterAll, beforeAll, expect } from 'vitest'
import {
  type Checkpoint,
  createNativeExecutor,
  createPortableExecutor,
  type ExecutionOutcome,
  type ExecutionRequest,
  type Executor,
  locateNativeBinaries,
} from '../../src/index.ts'
import { formatOutcome } from '../../src/testing/index.ts'
import { testComponents } from '../quiet-logger.ts'
import { raiseSandboxPriority } from './sandbox-priority.ts'

/** Number of interruptions per run. The task switches engine after each. */
const HOPS = 4
/** Maximum delay in milliseconds before an interruption. */
const LATEST = 25

/** Starts a V8 and a wasmtime executor for the enclosing suite. If the native binaries are missing, both executors use V8. */
export function useBothEngines(): { readonly portable: Executor; readonly native: Executor } {
  const binaries = locateNativeBinaries()
  const portable = createPortableExecutor(testComponents, { niceness: 0 })
  const native = 'missing' in binaries ? portable : createNativeExecutor(testComponents, { binaries })
  let stopRaising = (): void => {}
  beforeAll(async () => {
    stopRaising = raiseSandboxPriority()
    await Promise.all([portable.start(), native.start()])
  })
  afterAll(async () => {
    await Promise.all([portable.stop(), native.stop()])
    stopRaising()
  })
  return { portable, native }
}

/** Runs a task to its end, moving it to the other engine at each checkpoint. */
async function hop(
  request: ExecutionRequest,
  [first, second]: readonly [Executor, Executor],
  delays: readonly number[],
) {
  let executor = first
  let resumeFrom: Checkpoint | undefined
  let hops = 0
  for (const delay of [...delays, null]) {
    const execution = await executor.execute({
      ...request,
      ...(resumeFrom === undefined ? {} : { resumeFrom }),
    })
    if (delay !== null) {
      // With no delay the request is sent with the task; a short task could otherwise finish first.
      if (delay > 0) await new Promise((resolve) => setTimeout(resolve, delay))
      await execution.checkpoint()
    }
    const outcome: ExecutionOutcome = await execution.outcome
    if (outcome.kind !== 'checkpointed') return { answer: formatOutcome(outcome), hops }
    resumeFrom = outcome.checkpoint
    hops += 1
    executor = executor === first ? second : first
  }
  throw new Error('unreachable: the last piece is never interrupted')
}

/**
 * Asserts that a task's result is unchanged when it moves between the engines, in both directions, at times derived from `seed`.
 * The first interruption is immediate.
 */
export async function expectSameResultAfterMigration(
  { portable, native }: { readonly portable: Executor; readonly native: Executor },
  request: ExecutionRequest,
  seed: number,
): Promise<void> {
  const prng = new Prng(seed)
  const whole = formatOutcome(await (await portable.execute(request)).outcome)
  expect(whole).toMatch(/^[0-9a-f]* null \d+$/)
  expect(formatOutcome(await (await native.execute(request)).outcome)).toBe(whole)
  let hops = 0
  for (const order of [
    [native, portable],
    [portable, native],
  ] as const) {
    const delays = Array.from({ length: HOPS }, (_, index) => (index === 0 ? 0 : prng.below(LATEST)))
    const run = await hop(request, order, delays)
    expect(run.answer, `seed ${seed}, first on ${order[0].describe().name}, after ${delays} ms`).toBe(whole)
    hops += run.hops
  }
  expect(hops).toBeGreaterThan(0)
}
