import type { ReplayableTask } from '@askee/compute-protocol/disputes/replay'
import { requiresZkProof } from '@askee/compute-protocol/manifest'
import { MAX_EMBEDDED_OUTPUT_BYTES, MAX_INPUT_BYTES } from '@askee/compute-protocol/names'
import { computeResultCommitment, digestOfResultClaim } from '@askee/compute-protocol/result'
import type { Semaphore } from '@askee/compute-protocol/semaphore'
import { programDigestOf } from '@askee/compute-protocol/shared-image'
import { AskeeError, digestOf, type Milliseconds } from '@askee/core'
import type { ExecutionOutcome, RunningTaskHandle, TaskResult } from '@askee/sandbox'
import { referenceDigestOf, surveyModule } from '@askee/wasm'
import type { ConsentCheckedOperations, Permit } from './gated-work.ts'
import { type CommittedResult, type LeaseData, permitOf } from './lease-data.ts'
import type { LeaseJournal } from './lease-journal.ts'
import type { ModuleCache } from './module-cache.ts'
import type { NonceSource } from './nonces.ts'
import type { Prefetcher } from './prefetcher.ts'
import type { SharedImageCache } from './shared-images.ts'
import type { WorkerLease } from './state.ts'
import { requestCheckpoint, superviseExecution } from './supervision.ts'
import { type RunnableTask, startTask, TaskRun, type TaskRunContext } from './task-run.ts'

export interface ExecutionContext extends TaskRunContext {
  readonly journal: LeaseJournal
  readonly prefetcher: Prefetcher
  readonly nonces: NonceSource
  readonly modules: ModuleCache
  readonly images: SharedImageCache
  /** Limits the number of concurrent tasks. */
  readonly slots: Semaphore
}

/**
 * Prepares the module, fetches the input and the shared data, and runs the task. The consent is checked before each step.
 * @param onStart called when the task starts running
 * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `compute/input`, `fault/*` or `blocks/full` if this node cannot
 * produce a result
 */
export async function executeLease(
  context: ExecutionContext,
  lease: WorkerLease,
  data: LeaseData,
  onStart: () => void,
): Promise<CommittedResult> {
  const { signed, abort } = data
  const { manifest, id: campaign } = signed
  const { gated, prefetcher } = context
  const permit = permitOf(data)
  await prefetcher.settled(permit, manifest.module)
  // CON-1: the consent may end while the task waits or fetches, so it is checked before each step.
  abort.signal.throwIfAborted()
  const module = await context.modules.get(permit, abort.signal)
  abort.signal.throwIfAborted()
  await prefetcher.settled(permit, data.input)
  const input = await inputOf(gated, permit, data)
  abort.signal.throwIfAborted()
  const run = async (task: RunnableTask) => {
    const { outcome, spent, ...origin } = await new TaskRun(context, task).run(onStart)
    const result = resultOf(outcome)
    // Unpin the checkpoint, so that it can be evicted if the output needs its space.
    context.saved.detach(lease)
    if (!requiresZkProof(manifest)) return { ...result, ...origin }
    return { ...(await proven(context, task, result, manifest.resources.wallTime - spent)), ...origin }
  }
  const result = await context.images.use(permit, abort.signal, (shared) => {
    const task = { permit, lease, data, ...module, input, shared }
    return context.saved.exclusively(lease, () => inSlot(context, task, () => run(task)))
  })
  const { output, trap, fuel, isResumed, cpuTime } = result
  const outputDigest = digestOf(output)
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
  if (output.byteLength <= MAX_EMBEDDED_OUTPUT_BYTES) return { ...summary, output, release: () => {} }
  return { ...summary, output: null, release: await gated.keep(permit, lease.id, output, outputDigest) }
}

/**
 * Runs the task once a slot is free. After a slow download, another task may hold the slot for hours. A renewable lease that is
 * not buffered then goes back to its requester after `queueTimeout`.
 */
async function inSlot<T>(
  { slots, timers, exchange, init, leases, clock }: ExecutionContext,
  { permit, lease, data }: RunnableTask,
  run: () => Promise<T>,
): Promise<T> {
  data.abort.signal.throwIfAborted()
  leases.step({ type: 'ready', now: clock.now(), lease: lease.id })
  if (lease.isBuffered || !exchange.acceptsProgress(permit)) return slots.use(1, run, data.abort.signal)
  const timeout = new AbortController()
  const cancel = timers.after(init.queueTimeout, () =>
    timeout.abort(new AskeeError('compute/queued', 'all slots are busy')),
  )
  const start = (): Promise<T> => {
    cancel()
    return run()
  }
  return slots.use(1, start, AbortSignal.any([data.abort.signal, timeout.signal])).finally(cancel)
}

/** Prepares the task of a finished lease to be replayed up to a trace point. `bytes` is the input, if it was sent inline. */
export async function prepareReplay(
  context: ExecutionContext,
  lease: WorkerLease,
  held: LeaseData,
  bytes: Uint8Array | null,
): Promise<ReplayableTask> {
  const data = { ...held, bytes }
  const { manifest } = held.signed
  const { signal } = held.abort
  const permit = permitOf(held)
  const module = await context.modules.get(permit, signal)
  const isConverted = module.entry === 'run'
  if (isConverted && !surveyModule(module.bytes).exports.includes('step'))
    throw new AskeeError('wasm/missing-export', 'only a module with checkpoints has a trace')
  const input = await inputOf(context.gated, permit, data)
  return {
    module: programDigestOf(manifest),
    bytes: module.bytes,
    ...(isConverted && { converted: referenceDigestOf(module.bytes) }),
    input,
    fuel: manifest.resources.fuel,
    async run(variant, range) {
      // A verifier of the trace must use the same memory limit. The digest of a conversion covers it.
      const { memoryBytes } = isConverted ? module : manifest.resources
      const digest = isConverted ? module.digest : null
      const task = { permit, lease, data, input, memoryBytes, bytes: variant, digest }
      const run = async (shared: RunnableTask['shared']) => {
        const { cpuTime } = context.gated.limitsOf(permit)
        const execution = await startTask(context.gated, { ...task, shared }, cpuTime, range)
        if (!isConverted) requestCheckpoint(execution).catch(() => undefined)
        return superviseExecution(context, task, execution)
      }
      const { outcome } = await context.images.use(permit, signal, (shared) =>
        context.slots.use(1, () => run(shared), signal),
      )
      signal.throwIfAborted()
      return outcome
    },
  }
}

/**
 * Replaces a task's result with a zero-knowledge proof that the node knows the result. The real fuel use and any trap would leak
 * information, so the returned result always states the full fuel limit and no trap.
 * @param wallTime the time that the task has left
 */
async function proven(
  context: ExecutionContext,
  { permit, lease, data, input }: RunnableTask,
  { output, trap }: TaskResult,
  wallTime: Milliseconds,
): Promise<TaskResult> {
  const { deadline, resources } = permit.manifest
  const { campaign } = permit
  const claim = { campaign, task: lease.task, input, node: context.mesh.self, deadline }
  const answer = trap === null ? output : new Uint8Array()
  const follow = async (execution: RunningTaskHandle): Promise<Uint8Array> =>
    resultOf((await superviseExecution(context, { lease, data }, execution)).outcome).output
  const proof = await context.gated.prove(permit, claim, answer, Math.max(1, wallTime), follow)
  return { output: proof, trap: null, fuel: resources.fuel }
}

async function inputOf(
  gated: ConsentCheckedOperations,
  permit: Permit,
  { input, bytes, abort }: LeaseData,
): Promise<Uint8Array> {
  if (bytes === null) return gated.fetch(permit, input, { maxBytes: MAX_INPUT_BYTES, signal: abort.signal })
  // CMP-9: an inline input is verified against its digest too.
  if (digestOf(bytes) !== input)
    throw new AskeeError('compute/input', 'the input is not the one that was named')
  return bytes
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
