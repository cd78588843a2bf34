import { AskeeError, digestOf, type LeaseId, type Mesh, type Milliseconds } from '@askee/core'
import type { ExecutionOutcome, RunningTaskHandle, TaskResult } from '@askee/sandbox'
import { surveyModule } from '@askee/wasm'
import type { ReplayableTask } from '../disputes/replay.ts'
import { requiresZkProof } from '../protocol/manifest.ts'
import { MAX_EMBEDDED_OUTPUT_BYTES, MAX_INPUT_BYTES } from '../protocol/names.ts'
import { computeResultCommitment, digestOfResultClaim } from '../protocol/result.ts'
import { programDigestOf } from '../protocol/shared-image.ts'
import type { Semaphore } from '../semaphore.ts'
import type { ConsentCheckedOperations, Permit } from './gated-work.ts'
import type { CommittedResult, LeaseData } from './lease-data.ts'
import type { ModuleCache } from './module-cache.ts'
import type { NonceSource } from './nonces.ts'
import type { SharedImageCache } from './shared-images.ts'
import type { WorkerLease } from './state.ts'
import {
  type RunnableTask,
  requestCheckpoint,
  startTask,
  superviseExecution,
  TaskRun,
  type TaskRunComponents,
} from './task-run.ts'

export interface ExecutionComponents extends TaskRunComponents {
  readonly mesh: Mesh
  readonly nonces: NonceSource
  readonly modules: ModuleCache
  readonly images: Pick<SharedImageCache, 'use'>
  /** Limits the number of concurrent tasks. */
  readonly slots: Semaphore
  /** How long a task waits for a slot before its lease is handed back. */
  readonly queueTimeout: Milliseconds
}

/**
 * Fetches, validates and instruments the module, fetches the input and the shared data, and runs the task. The consent is checked before
 * each step.
 * @param onStart called when the task starts running
 * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `compute/input`, `fault/*` or `blocks/full` if this node cannot
 * produce a result
 */
export async function executeLease(
  components: ExecutionComponents,
  lease: WorkerLease,
  data: LeaseData,
  onStart: () => void,
): Promise<CommittedResult> {
  const { signed, abort } = data
  const { manifest, id: campaign } = signed
  const { gated } = components
  const permit: Permit = { consent: lease.consent, campaign, manifest }
  // CON-1: the consent may end while the task waits or fetches, so it is checked before each step.
  abort.signal.throwIfAborted()
  const module = await components.modules.get(permit, abort.signal)
  abort.signal.throwIfAborted()
  const input = await inputOf(gated, permit, data)
  abort.signal.throwIfAborted()
  const run = async (task: RunnableTask, taskRun: TaskRun): Promise<TaskResult & { isResumed: boolean }> => {
    const { outcome, spent, isResumed } = await taskRun.run(onStart)
    const result = resultOf(outcome)
    // Unpin the checkpoint, so that it can be evicted if the output needs its space.
    components.saved.detach(lease)
    if (!requiresZkProof(manifest)) return { ...result, isResumed }
    return { ...(await proven(components, task, result, manifest.resources.wallTime - spent)), isResumed }
  }
  const result = await components.images.use(permit, abort.signal, (shared) => {
    const task = { permit, lease, data, ...module, input, shared }
    const taskRun = new TaskRun(components, task)
    // The slot is free for the next task while the report travels.
    return components.saved
      .exclusively(lease, () => inSlot(components, task, () => run(task, taskRun)))
      .finally(() => taskRun.reported)
  })
  return {
    ...(await committed(components, lease.id, permit, data, result)),
    isResumed: result.isResumed,
  }
}

/**
 * Runs the task once a slot is free. Another task may hold the slot for hours, so the wait fails after `queueTimeout` and the
 * lease goes back to the requester. That timeout applies only if the requester accepts progress reports.
 */
async function inSlot<T>(
  { slots, timers, exchange, queueTimeout }: ExecutionComponents,
  { permit, data }: RunnableTask,
  run: () => Promise<T>,
): Promise<T> {
  if (!exchange.acceptsProgress(permit)) return slots.use(1, run, data.abort.signal)
  const timeout = new AbortController()
  const cancel = timers.after(queueTimeout, () =>
    timeout.abort(new AskeeError('compute/queued', 'all slots are busy')),
  )
  const start = (): Promise<T> => {
    cancel()
    return run()
  }
  return slots.use(1, start, AbortSignal.any([data.abort.signal, timeout.signal])).finally(cancel)
}

/**
 * Prepares the task of a finished lease to be replayed up to a trace point.
 * @param bytes the input, if it was sent inline
 */
export async function prepareReplay(
  components: ExecutionComponents,
  lease: WorkerLease,
  held: LeaseData,
  bytes: Uint8Array | null,
): Promise<ReplayableTask> {
  const data = { ...held, bytes }
  const { manifest, id: campaign } = held.signed
  const { signal } = held.abort
  const permit: Permit = { consent: lease.consent, campaign, manifest }
  const module = await components.modules.get(permit, signal)
  const isConverted = module.entry === 'run'
  if (isConverted && !surveyModule(module.bytes).exports.includes('step'))
    throw new AskeeError('wasm/missing-export', 'only a module with checkpoints has a trace')
  const input = await inputOf(components.gated, permit, data)
  return {
    module: programDigestOf(manifest),
    bytes: module.bytes,
    ...(isConverted && { converted: module.digest }),
    input,
    fuel: manifest.resources.fuel,
    async run(variant, range) {
      // A verifier of the trace must use the same memory limit. The digest of a conversion covers it.
      const { memoryBytes } = isConverted ? module : manifest.resources
      const task = {
        permit,
        lease,
        data,
        input,
        memoryBytes,
        bytes: variant,
        digest: isConverted ? module.digest : null,
      }
      const run = async (shared: RunnableTask['shared']) => {
        const { cpuTime } = components.gated.limitsOf(permit)
        const execution = await startTask(components.gated, { ...task, shared }, cpuTime, range)
        if (!isConverted) requestCheckpoint(execution).catch(() => undefined)
        return superviseExecution(components, task, execution)
      }
      const { outcome } = await components.images.use(permit, signal, (shared) =>
        components.slots.use(1, () => run(shared), signal),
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
  components: ExecutionComponents,
  { permit, lease, data, input }: RunnableTask,
  { output, trap }: TaskResult,
  wallTime: Milliseconds,
): Promise<TaskResult> {
  const { deadline, resources } = permit.manifest
  const { campaign } = permit
  const claim = { campaign, task: lease.task, input, node: components.mesh.self, deadline }
  const answer = trap === null ? output : new Uint8Array()
  const follow = async (execution: RunningTaskHandle): Promise<Uint8Array> =>
    resultOf((await superviseExecution(components, { lease, data }, execution)).outcome).output
  const proof = await components.gated.prove(permit, claim, answer, Math.max(1, wallTime), follow)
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

async function committed(
  { mesh, gated, nonces }: ExecutionComponents,
  lease: LeaseId,
  permit: Permit,
  { input }: LeaseData,
  { output, trap, fuel }: TaskResult,
): Promise<Omit<CommittedResult, 'isResumed'>> {
  const { campaign, manifest } = permit
  const module = programDigestOf(manifest)
  const outputDigest = digestOf(output)
  const nonce = nonces(campaign, lease, input)
  const claim = digestOfResultClaim({ module, input, output: outputDigest, trap, fuel })
  const stored = output.byteLength > MAX_EMBEDDED_OUTPUT_BYTES
  const release = stored ? await gated.keep(permit, lease, output, outputDigest) : (): void => {}
  return {
    output: stored ? null : output,
    outputBytes: output.byteLength,
    outputDigest,
    trap,
    fuel,
    nonce,
    commitment: computeResultCommitment(claim, nonce, mesh.self, lease),
    release,
  }
}
