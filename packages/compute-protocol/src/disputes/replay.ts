import { AskeeError, type Digest, digestOf, type Fuel } from '@askee/core'
import {
  type ExecutionOutcome,
  type ExecutionRequest,
  encodeTaskCheckpoint,
  extractCheckpointState,
} from '@askee/sandbox'
import { withPauseAtFuel } from '@askee/wasm'
import { digestOfResultClaim, type ResultClaim } from '../result.ts'
import type { TracePoint } from '../trace.ts'

/** A stepwise task and a function that runs it. */
export interface ReplayableTask {
  /** Digest of the module as named in the manifest. */
  readonly module: Digest
  /** The instrumented module. */
  readonly bytes: Uint8Array
  /** Reference digest of `bytes`. Set only if instrumentation converted the module from `run` to `step`. */
  readonly converted?: Digest
  readonly input: Uint8Array
  /** Fuel limit of the whole task. */
  readonly fuel: Fuel
  /** Runs the module. Without `converted` it also requests a checkpoint at once, as such a module is patched to pause itself. */
  readonly run: (
    module: Uint8Array,
    range: Pick<ExecutionRequest, 'resumeFrom' | 'stopAt'>,
  ) => Promise<ExecutionOutcome>
}

/** A trace point and the task's state there. The state is null at the end of the task. */
export interface ReplayedState {
  readonly point: TracePoint
  readonly state: Uint8Array | null
}

/**
 * Converts the result stated in a receipt into the task's final trace point. The point's fuel value is just above the fuel
 * limit, so that it sorts after every other point.
 */
export function finalTracePoint(claim: Omit<ResultClaim, 'module'>, module: Digest, limit: Fuel): TracePoint {
  const digest = digestOfResultClaim({ ...claim, module })
  return { at: (limit + 1n) as Fuel, reached: claim.fuel, digest, end: true }
}

/**
 * Runs the task until it has used `at` fuel.
 * @param from an earlier state to resume from; by default the task runs from the start
 * @throws AskeeError `fault/*` or `compute/killed` if this machine could not run it, which is no evidence about the
 * task
 */
export async function replayUntilFuel(
  task: ReplayableTask,
  at: Fuel,
  from?: Uint8Array,
): Promise<ReplayedState> {
  const isConverted = task.converted !== undefined
  const module = isConverted ? task.bytes : withPauseAtFuel(task.bytes, task.fuel - at)
  const outcome = await task.run(module, {
    ...(from && { resumeFrom: encodeTaskCheckpoint(module, task.input, from) }),
    ...(isConverted && at <= task.fuel && { stopAt: at }),
  })
  if (outcome.kind === 'checkpointed') {
    const state = extractCheckpointState(outcome.checkpoint)
    return { point: { at, reached: outcome.fuel, digest: digestOf(state), end: false }, state }
  }
  if (outcome.kind === 'fault') throw new AskeeError(outcome.code, outcome.message)
  if (outcome.kind !== 'completed') throw new AskeeError('compute/killed', outcome.reason)
  const { output, trap, fuel } = outcome.result
  const claim = { module: task.module, input: digestOf(task.input), output: digestOf(output), trap, fuel }
  return { point: { at, reached: fuel, digest: digestOfResultClaim(claim), end: true }, state: null }
}
