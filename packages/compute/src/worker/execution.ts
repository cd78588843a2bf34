import {
  AskeeError,
  type Clock,
  digestOf,
  errorCode,
  type LeaseId,
  type Mesh,
  type Milliseconds,
  type Timers,
} from '@askee/core'
import type { Execution, ExecutionOutcome, TaskResult } from '@askee/sandbox'
import type { Budget } from '../budget.ts'
import type { Replayed } from '../disputes/replay.ts'
import { isProven } from '../protocol/manifest.ts'
import { INLINE_OUTPUT_BYTES, MAX_INPUT_BYTES } from '../protocol/names.ts'
import { claimDigest, commitmentOf } from '../protocol/result.ts'
import type { Executions } from './executions.ts'
import type { GatedWork, Permit } from './gated-work.ts'
import type { CommittedResult, Materials } from './materials.ts'
import type { InstrumentedModule, Modules } from './modules.ts'
import type { Nonces } from './nonces.ts'
import type { ProcessorTime } from './processor-time.ts'
import type { Progress, SavedTasks } from './saved-tasks.ts'
import type { WorkerLease } from './state.ts'

export interface ExecutionComponents {
  readonly mesh: Mesh
  readonly gated: GatedWork
  readonly nonces: Nonces
  readonly modules: Modules
  /** Of tasks run at once. */
  readonly slots: Budget
  readonly executions: Executions
  readonly saved: SavedTasks
  readonly clock: Clock
  readonly timers: Timers
  readonly processorTime: ProcessorTime
  /** Between two checkpoints of a task. */
  readonly checkpointPeriod: Milliseconds
}

/**
 * Fetches, admits and instruments the module, fetches the input, and runs the task, asking the consent before each.
 * @param onStart called when the task runs
 * @throws AskeeError `consent/*`, `mesh/*`, `wasm/*`, `compute/input`, `fault/*`, `blocks/full`: this node gives no answer
 */
export async function execute(
  components: ExecutionComponents,
  lease: WorkerLease,
  materials: Materials,
  onStart: () => void,
): Promise<CommittedResult> {
  const { signed, abort } = materials
  const { manifest, id: campaign } = signed
  const { gated } = components
  const permit: Permit = { consent: lease.consent, campaign, manifest }
  // CON-1: what was allowed at the assignment may have ended while the task waited, or while something was fetched: the
  // gate is asked before each step.
  abort.signal.throwIfAborted()
  const module = await components.modules.get(permit, abort.signal)
  abort.signal.throwIfAborted()
  const input = await inputOf(gated, permit, materials)
  abort.signal.throwIfAborted()
  const task = { permit, lease, materials, ...module, input }
  const run = async (): Promise<TaskResult> => {
    const { outcome, spent } = await runToEnd(components, task, onStart)
    const result = resultOf(outcome)
    return isProven(manifest) ? proven(components, task, result, manifest.resources.wallTime - spent) : result
  }
  const result = await components.slots.use(1, run, abort.signal)
  return committed(components, lease.id, permit, materials, result)
}

interface Ended {
  readonly outcome: ExecutionOutcome
  /** Milliseconds that the task has run. */
  readonly spent: Milliseconds
}

interface RunnableTask {
  readonly bytes: Uint8Array
  /** Under which compiled code of it is kept; null: none is. */
  readonly digest: InstrumentedModule['digest'] | null
  readonly permit: Permit
  readonly lease: WorkerLease
  readonly materials: Materials
  readonly input: Uint8Array
}

/**
 * The task of a lease with a result, to be run again up to some place.
 * @param bytes the input when it is small
 */
export async function replayedTask(
  components: ExecutionComponents,
  lease: WorkerLease,
  held: Materials,
  bytes: Uint8Array | null,
): Promise<Replayed> {
  const materials = { ...held, bytes }
  const { manifest, id: campaign } = held.signed
  const { signal } = held.abort
  const permit: Permit = { consent: lease.consent, campaign, manifest }
  const module = await components.modules.get(permit, signal)
  const input = await inputOf(components.gated, permit, materials)
  const stopping = { ...components, checkpointPeriod: 0 }
  return {
    module: manifest.module,
    bytes: module.bytes,
    input,
    fuel: manifest.resources.fuel,
    async run(variant, checkpoint) {
      const task = { permit, lease, materials, input, bytes: variant, digest: null }
      const progress = checkpoint && { checkpoint, spent: 0 }
      const run = () => runOnce(stopping, task, progress, () => {})
      const { outcome } = await components.slots.use(1, run, signal)
      signal.throwIfAborted()
      return outcome
    },
  }
}

/** Runs the task from where it was saved last, and saves it again every few minutes. */
async function runToEnd(
  components: ExecutionComponents,
  task: RunnableTask,
  onStart: () => void,
): Promise<Ended> {
  const { saved } = components
  const { permit, lease, materials } = task
  let progress = await saved.progressOf(permit, lease.id, materials)
  for (;;) {
    const ended = await runOnce(components, task, progress, onStart)
    const { outcome, spent } = ended
    if (outcome.kind === 'fault' && outcome.code === 'fault/bad-checkpoint' && progress !== undefined) {
      // Another version of the engine or of the determinism pass made it.
      progress = undefined
    } else if (outcome.kind === 'checkpointed') {
      progress = { checkpoint: outcome.checkpoint, spent }
      await saved.save(permit, lease, materials, progress)
      materials.abort.signal.throwIfAborted()
    } else return ended
  }
}

/**
 * Instead of the result, a proof that it is known. Fuel and traps would tell of it too: every proven task has used all its fuel, and ended
 * well.
 * @param wallTime that the task has left
 */
async function proven(
  components: ExecutionComponents,
  { permit, lease, materials, input }: RunnableTask,
  { output, trap }: TaskResult,
  wallTime: Milliseconds,
): Promise<TaskResult> {
  const { deadline, resources } = permit.manifest
  const { campaign } = permit
  const claim = { campaign, task: lease.task, input, node: components.mesh.self, deadline }
  const answer = trap === null ? output : new Uint8Array()
  const follow = async (execution: Execution): Promise<Uint8Array> =>
    resultOf((await followed(components, lease, materials, execution)).outcome).output
  const proof = await components.gated.prove(permit, claim, answer, Math.max(1, wallTime), follow)
  return { output: proof, trap: null, fuel: resources.fuel }
}

/** Runs the task until it is over or due to be saved, and its process gone. */
async function runOnce(
  components: ExecutionComponents,
  { permit, lease, materials, ...task }: RunnableTask,
  progress: Progress | undefined,
  onStart: () => void,
): Promise<Ended> {
  const { gated, clock, timers, checkpointPeriod } = components
  const { fuel, memoryBytes, outputBytes, wallTime } = permit.manifest.resources
  const before = progress?.spent ?? 0
  const left = Math.max(1, wallTime - before)
  const execution = await gated.run(permit, task.digest, {
    module: task.bytes,
    input: task.input,
    limits: { fuel, memoryBytes, outputBytes, wallTime: left },
    ...(progress === undefined ? {} : { resumeFrom: progress.checkpoint }),
  })
  materials.ends = clock.now() + left
  onStart()
  void execution.outcome.then(timers.after(checkpointPeriod, () => void suspend(execution)))
  const { outcome, spent } = await followed(components, lease, materials, execution)
  return { outcome, spent: before + spent }
}

/** Holds the process to what its person wants and its consent allows, until it has ended. */
async function followed(
  { executions, processorTime }: ExecutionComponents,
  lease: WorkerLease,
  materials: Materials,
  execution: Execution,
): Promise<Ended> {
  const { signal } = materials.abort
  const countRest = processorTime.count(lease.requester, execution)
  let killed: Promise<void> | null = null
  const kill = (): void => {
    killed = execution.kill(String(signal.reason)).catch(() => undefined)
  }
  let isUnstoppable = false
  const over = executions.add(lease.consent, execution, () => {
    isUnstoppable = true
    kill()
  })
  if (signal.aborted) kill()
  else signal.addEventListener('abort', kill, { once: true })
  const outcome = await execution.outcome
  signal.removeEventListener('abort', kill)
  over()
  await killed
  if (isUnstoppable && outcome.kind === 'killed') {
    throw new AskeeError('consent/suspended', 'the task must pause now, and this system cannot freeze it')
  }
  return { outcome, spent: (await countRest()).wallTime }
}

/** Asks for a checkpoint after the current step. A module with `run()` has none, and runs on. */
async function suspend(execution: Execution): Promise<void> {
  try {
    await execution.checkpoint()
  } catch (error) {
    if (errorCode(error) !== 'sandbox/not-stepwise') throw error
  }
}

async function inputOf(
  gated: GatedWork,
  permit: Permit,
  { input, bytes, abort }: Materials,
): Promise<Uint8Array> {
  if (bytes === null) return gated.fetch(permit, input, { maxBytes: MAX_INPUT_BYTES, signal: abort.signal })
  // CMP-9: content-addressed however it came.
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
  { input }: Materials,
  { output, trap, fuel }: TaskResult,
): Promise<CommittedResult> {
  const { campaign, manifest } = permit
  const { module } = manifest
  const outputDigest = digestOf(output)
  const nonce = nonces(campaign, lease, input)
  const claim = claimDigest({ module, input, output: outputDigest, trap, fuel })
  const stored = output.byteLength > INLINE_OUTPUT_BYTES
  const release = stored ? await gated.keep(permit, lease, output) : (): void => {}
  return {
    output: stored ? null : output,
    outputBytes: output.byteLength,
    outputDigest,
    trap,
    fuel,
    nonce,
    commitment: commitmentOf(claim, nonce, mesh.self, lease),
    release,
  }
}
