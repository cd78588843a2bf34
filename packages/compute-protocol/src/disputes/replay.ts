import { createHash } from 'node:crypto'
import { AskeeError, type Digest, digestOf, type Fuel } from '@askee/core'
import {
  digestOfInput,
  type ExecutionInput,
  type ExecutionOutcome,
  type ExecutionRequest,
  encodeTaskCheckpoint,
  extractCheckpointState,
  type SpooledOutput,
} from '@askee/sandbox'
import { withPauseAtFuel } from '@askee/wasm'
import { digestOfResultClaim, type ResultClaim } from '../result.ts'
import { digestOfOutput } from '../task-output.ts'
import type { TracePoint } from '../trace.ts'

/** A stepwise task and a function that runs it. */
export interface ReplayableTask {
  /** Digest of the module as named in the manifest. */
  readonly module: Digest
  /** The instrumented module. */
  readonly bytes: Uint8Array
  /** Reference digest of `bytes`. Set only if instrumentation converted the module from `run` to `step`. */
  readonly converted?: Digest
  readonly input: ExecutionInput
  /** Fuel limit of the whole task. */
  readonly fuel: Fuel
  /** Runs the module. Without `converted` it also requests a checkpoint at once, as such a module is patched to pause itself. */
  readonly run: (
    module: Uint8Array,
    range: Pick<ExecutionRequest, 'resumeFrom' | 'stopAt' | 'reserveOutput' | 'outputSpool'>,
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
    reserveOutput: () => undefined,
    outputSpool: hashAndDiscard,
  })
  if (outcome.kind === 'checkpointed') {
    const state = extractCheckpointState(outcome.checkpoint)
    return { point: { at, reached: outcome.fuel, digest: digestOf(state), end: false }, state }
  }
  if (outcome.kind === 'fault') throw new AskeeError(outcome.code, outcome.message)
  if (outcome.kind !== 'completed') throw new AskeeError('compute/killed', outcome.reason)
  const { trap, fuel } = outcome.result
  const output = digestOfOutput(outcome.spooled ?? outcome.result.output)
  const claim = { module: task.module, input: digestOfInput(task.input), output, trap, fuel }
  return { point: { at, reached: fuel, digest: digestOfResultClaim(claim), end: true }, state: null }
}

/** An output spool for a replay, which needs only the digest of an output. */
export async function hashAndDiscard(parts: AsyncIterable<Uint8Array>): Promise<SpooledOutput> {
  const hash = createHash('sha256')
  let byteLength = 0
  for await (const part of parts) {
    hash.update(part)
    byteLength += part.byteLength
  }
  const read = (): never => {
    throw new Error('the output of a replay is not stored')
  }
  return {
    byteLength,
    digest: hash.digest('hex') as Digest,
    tail: new Uint8Array(),
    read,
    close: async () => {},
  }
}
