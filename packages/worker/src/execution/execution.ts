import type { ReplayableTask } from '@askee/compute-protocol/disputes/replay'
import { VOLUNTEER_TIME_LIMIT_CODE } from '@askee/compute-protocol/failure-codes'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import { MAX_DISPUTED_STATE_BYTES, MAX_EMBEDDED_OUTPUT_BYTES } from '@askee/compute-protocol/names'
import { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
import { programDigestOf } from '@askee/compute-protocol/shared-image'
import { readWholeInput } from '@askee/compute-protocol/stored-input'
import { digestOfOutput, type TaskOutput } from '@askee/compute-protocol/task-output'
import { AskeeError, type ListenerSet, type Milliseconds } from '@askee/core'
import {
  type ExecutionOutcome,
  type ExecutionRequest,
  joinParts,
  type RunningTaskHandle,
  type SpooledOutput,
  type TaskResult,
} from '@askee/sandbox'
import { referenceDigestOf, surveyModule } from '@askee/wasm'
import type { CompletedTask } from '../api.ts'
import { type CommittedResult, type LeaseData, permitOf } from '../data/lease-data.ts'
import { type LeaseInput, openLeaseInput } from '../data/lease-input.ts'
import type { ModuleCache } from '../data/module-cache.ts'
import type { Prefetcher } from '../data/prefetcher.ts'
import type { SharedImageCache } from '../data/shared-images.ts'
import type { LeaseJournal } from '../leases/lease-journal.ts'
import type { NonceSource } from '../leases/nonces.ts'
import type { Run } from './run.ts'
import { requestCheckpoint, superviseExecution } from './supervision.ts'
import { type RunnableTask, startTask, TaskRun, type TaskRunContext } from './task-run.ts'

export interface ExecutionContext extends TaskRunContext {
  readonly journal: LeaseJournal
  readonly prefetcher: Prefetcher
  readonly nonces: NonceSource
  readonly modules: ModuleCache
  readonly images: SharedImageCache
  readonly completions: ListenerSet<[CompletedTask]>
}

/**
 * Prepares the module, fetches the input and the shared data, and runs the task. The consent is checked before each step.
 * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `compute/input`, `fault/*` or `blocks/full` if this node cannot
 * produce a result
 */
export async function executeLease(
  context: ExecutionContext,
  run: Run,
  data: LeaseData,
): Promise<CommittedResult> {
  const { lease, signal } = run
  const { manifest } = data.signed
  const { gated, prefetcher, leases, clock } = context
  const permit = permitOf(data)
  context.executor.prepare?.(manifest.resources.wallTime)
  await prefetcher.settled(permit, manifest.module)
  // CON-1: the consent may end while the task waits or fetches, so it is checked before each step.
  signal.throwIfAborted()
  const isResuming = data.saved !== null || context.saved.positionOf(lease).fuel > 0n
  const module = await context.modules.get(permit, signal, isResuming)
  signal.throwIfAborted()
  await prefetcher.settled(permit, data.input)
  const opened = await openLeaseInput(context, data, signal)
  const onStart = (): void => {
    if (!signal.aborted) leases.step({ type: 'started', now: clock.now(), lease: lease.id })
  }
  let spooled: SpooledOutput | undefined
  const computing = context.images.use(permit, signal, async (shared) => {
    const task = { permit, run, data, ...module, ...opened, shared }
    await run.takeSlot('ready')
    const cannotBeSaved = module.lacksCheckpoints || requiresZkProof(manifest)
    if (cannotBeSaved && clock.now() + gated.limitsOf(permit).cpuTime > context.init.endsAt)
      throw new AskeeError(
        VOLUNTEER_TIME_LIMIT_CODE,
        'the task has no checkpoints, and may outlast this agent',
      )
    const { outcome, spent, ...origin } = await new TaskRun(context, task).run(onStart)
    if (outcome.kind === 'completed') spooled = outcome.spooled
    const result = resultOf(outcome)
    // Unpin the checkpoint, so that it can be evicted if the output needs its space.
    context.saved.detach(lease)
    if (!requiresZkProof(manifest)) return { ...result, ...origin }
    return { ...(await proven(context, task, result, manifest.resources.wallTime - spent)), ...origin }
  })
  try {
    const result = await computing.finally(opened.releaseInput)
    if (run.isLeased) leases.step({ type: 'finished', now: clock.now(), lease: lease.id })
    run.releaseSlot()
    return await storeResult(context, run, data, result, spooled ?? result.output)
  } finally {
    if (spooled !== undefined) await spooled.close()
  }
}

/** Computes a result's commitment, and stores its output unless that is small enough to be sent with the reveal. */
async function storeResult(
  context: ExecutionContext,
  { lease }: Run,
  data: LeaseData,
  { trap, fuel, isResumed, cpuTime }: Pick<CommittedResult, 'trap' | 'fuel' | 'isResumed' | 'cpuTime'>,
  output: TaskOutput,
): Promise<CommittedResult> {
  const { manifest, id: campaign } = data.signed
  const outputDigest = digestOfOutput(output)
  const nonce = context.nonces(campaign, lease.id, data.input)
  const program = programDigestOf(manifest)
  const claim = digestOfResultClaim({ module: program, input: data.input, output: outputDigest, trap, fuel })
  const commitment = computeResultCommitment(claim, nonce, context.mesh.self, lease.id)
  const summary = {
    outputBytes: output.byteLength,
    outputDigest,
    trap,
    fuel,
    nonce,
    commitment,
    isResumed,
    cpuTime,
  }
  if (!('digest' in output) && output.byteLength <= MAX_EMBEDDED_OUTPUT_BYTES)
    return { ...summary, output, release: () => {} }
  return {
    ...summary,
    output: null,
    release: await context.gated.keep(permitOf(data), lease.id, output, outputDigest),
  }
}

/** Prepares the task of a finished lease to be replayed up to a trace point. `bytes` is the input, if it was sent inline. */
export async function prepareReplay(
  context: ExecutionContext,
  run: Run,
  stored: LeaseData,
  bytes: Uint8Array | null,
): Promise<ReplayableTask & LeaseInput> {
  const data = { ...stored, bytes }
  const { manifest } = stored.signed
  const { signal } = run
  const permit = permitOf(stored)
  const module = await context.modules.get(permit, signal, true)
  const isConverted = module.entry === 'run'
  if (isConverted && !surveyModule(module.bytes).exports.includes('step'))
    throw new AskeeError('wasm/missing-export', 'only a module with checkpoints has a trace')
  const opened = await openLeaseInput(context, data, signal)
  return {
    module: programDigestOf(manifest),
    bytes: module.bytes,
    ...(isConverted && { converted: referenceDigestOf(module.bytes) }),
    ...opened,
    fuel: manifest.resources.fuel,
    async run(variant, range) {
      // A verifier of the trace must use the same memory limit. The digest of a conversion covers it.
      const { memoryBytes } = isConverted ? module : manifest.resources
      const digest = isConverted ? module.digest : null
      const task = { permit, run, data, ...opened, memoryBytes, bytes: variant, digest }
      let refusal: AskeeError | undefined
      const spool: ExecutionRequest['spool'] = async (parts, length) => {
        // The caller checks the exact size, without the checkpoint's envelope.
        if (length <= 2 * MAX_DISPUTED_STATE_BYTES) return joinParts(parts, length)
        refusal = createLargeStateError()
        throw refusal
      }
      const { outcome } = await context.images.use(permit, signal, async (shared) => {
        await run.takeSlot('replay-ready')
        const { cpuTime } = context.gated.limitsOf(permit)
        const execution = await startTask(context.gated, { ...task, shared }, cpuTime, { ...range, spool })
        if (!isConverted) requestCheckpoint(execution).catch(() => undefined)
        return superviseExecution(context, task, execution)
      })
      signal.throwIfAborted()
      if (refusal !== undefined) throw refusal
      return outcome
    },
  }
}

export function createLargeStateError(): AskeeError {
  return new AskeeError(
    'compute/large-state',
    `expected a state of at most ${MAX_DISPUTED_STATE_BYTES} bytes`,
  )
}

/**
 * Replaces a task's result with a zero-knowledge proof that the node knows the result. The real fuel use and any trap would leak
 * information, so the returned result always states the full fuel limit and no trap.
 * @param wallTime the time that the task has left
 */
async function proven(
  context: ExecutionContext,
  { permit, run, input }: RunnableTask,
  { output, trap }: TaskResult,
  wallTime: Milliseconds,
): Promise<TaskResult> {
  const { deadline, resources } = permit.manifest
  const { campaign } = permit
  const claim = {
    campaign,
    task: run.lease.task,
    input: await readWholeInput(input),
    node: context.mesh.self,
    deadline,
  }
  const answer = trap === null ? output : new Uint8Array()
  const follow = async (execution: RunningTaskHandle): Promise<Uint8Array> =>
    resultOf((await superviseExecution(context, { run, permit }, execution)).outcome).output
  run.signal.throwIfAborted()
  const proof = await context.gated.prove(permit, claim, answer, Math.max(1, wallTime), follow)
  return { output: proof, trap: null, fuel: resources.fuel }
}

function resultOf(outcome: ExecutionOutcome): TaskResult {
  switch (outcome.kind) {
    case 'completed':
      return outcome.result
    case 'fault':
      throw new AskeeError(outcome.code, outcome.message)
    case 'killed':
      throw new AskeeError('compute/killed', outcome.reason)
    case 'checkpointed':
      throw new AskeeError('compute/interrupted', 'the task was stopped at a checkpoint')
    default:
      return outcome satisfies never
  }
}
