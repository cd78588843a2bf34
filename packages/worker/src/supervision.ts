import { AskeeError, errorCode, type Milliseconds } from '@askee/core'
import type { ExecutionOutcome, RunningTaskHandle } from '@askee/sandbox'
import { MIN_CPU_TIME_TO_CHECKPOINT } from './checkpoint-policy.ts'
import type { WorkerContext } from './context.ts'
import type { CpuThrottle } from './cpu-throttle.ts'
import type { CpuTimeTracker } from './cpu-time-tracker.ts'
import { type LeaseData, permitOf } from './lease-data.ts'
import type { LostWorkReporter } from './lost-work.ts'
import type { WorkerLease } from './state.ts'

export interface SupervisionContext extends WorkerContext {
  readonly throttle: CpuThrottle
  readonly lostWork: LostWorkReporter
  readonly cpuTimeTracker: CpuTimeTracker
  /** Receives each sample of a task's peak memory. */
  readonly onMemory: (lease: WorkerLease, bytes: number) => void
}

export interface TaskProcessOutcome {
  readonly outcome: ExecutionOutcome
  /** CPU time on this machine. */
  readonly spent: Milliseconds
}

/** How long an interrupted task may take to save its checkpoint before it is killed. Large tasks get longer. */
const SUSPEND_TIMEOUT: Milliseconds = 20_000
const SUSPEND_TIMEOUT_PER_GIB: Milliseconds = 60_000
const MIN_SPOOL_PROGRESS_BYTES = 8 * 1024 ** 2
/** CPU time that an interrupted task may use to finish its current step. Large tasks get more. */
const SUSPEND_CPU_TIME: Milliseconds = 1000
const SUSPEND_CPU_TIME_PER_GIB: Milliseconds = 2000
const SUSPEND_POLL_PERIOD: Milliseconds = 100

/** Supervises a task's process until it exits: applies freezes and the CPU limit, and stops it if its lease ends. */
export async function superviseExecution(
  context: SupervisionContext,
  { lease, data }: { readonly lease: WorkerLease; readonly data: LeaseData },
  execution: RunningTaskHandle,
  spooledBytes = (): number => 0,
): Promise<TaskProcessOutcome> {
  const { throttle, cpuTimeTracker, timers, logger, lostWork, onMemory } = context
  const { signal } = data.abort
  const countRest = cpuTimeTracker.count(lease.requester, execution)
  let killed: Promise<void> | null = null
  const kill = (): void => {
    killed = execution.kill(String(signal.reason)).catch(() => undefined)
  }
  const suspend = async (): Promise<void> => {
    const { cpuTime, peakMemoryBytes } = await execution.usage().finally(timers.after(SUSPEND_TIMEOUT, kill))
    const abandon = (code: string, reason: string): void => {
      if (killed !== null) return
      const details = { lease: lease.id, unsavedCpuTimeMs: cpuTime, reason }
      logger.warn(details, 'a task was stopped without a checkpoint')
      lostWork.add(permitOf(data), { task: lease.task, kind: 'progress-lost', code, cpuTime })
      kill()
    }
    if (cpuTime < MIN_CPU_TIME_TO_CHECKPOINT) return kill()
    // Lack of memory may be why the task is stopped.
    if (!canSave(context, lease.consent, peakMemoryBytes))
      return abandon('checkpoint/memory', 'not enough free memory')
    const gib = peakMemoryBytes / 1024 ** 3
    // A slow disk must not cost the checkpoint, so the timeout starts again while the checkpoint grows.
    let spooled = spooledBytes()
    const checkProgress = (): void => {
      if (spooledBytes() < spooled + MIN_SPOOL_PROGRESS_BYTES)
        abandon('checkpoint/timeout', 'saving it took too long')
      spooled = spooledBytes()
    }
    void execution.outcome.then(timers.every(SUSPEND_TIMEOUT + gib * SUSPEND_TIMEOUT_PER_GIB, checkProgress))
    // A task with very long steps must not keep computing while the owner uses the machine.
    const maxCpuTime = cpuTime + SUSPEND_CPU_TIME + gib * SUSPEND_CPU_TIME_PER_GIB
    const poll = async (): Promise<void> => {
      if ((await execution.usage()).cpuTime > maxCpuTime)
        abandon('checkpoint/long-step', 'its current step is too long')
    }
    void execution.outcome.then(timers.every(SUSPEND_POLL_PERIOD, () => void poll().catch(() => undefined)))
    if (!(await requestCheckpoint(execution)))
      abandon('checkpoint/unsupported', 'its module has no checkpoints')
  }
  const onAbort = (): void => {
    if (data.suspension === null) kill()
    else {
      data.suspension.signal.addEventListener('abort', kill, { once: true })
      suspend().catch(kill)
    }
  }
  let isUnstoppable = false
  const onUnfreezable = (): void => {
    isUnstoppable = true
    kill()
  }
  const over = throttle.add(lease.consent, execution, onUnfreezable, (bytes) => onMemory(lease, bytes))
  if (signal.aborted) kill()
  else signal.addEventListener('abort', onAbort, { once: true })
  const outcome = await execution.outcome
  signal.removeEventListener('abort', onAbort)
  over()
  await killed
  if (isUnstoppable && outcome.kind === 'killed') {
    throw new AskeeError('consent/suspended', 'the task must pause now, and this system cannot freeze it')
  }
  return { outcome, spent: (await countRest()).cpuTime }
}

/** Whether a checkpoint of this size fits into the consent's storage, or else into the free memory. */
export function canSave({ storage }: WorkerContext, consent: string, bytes: number): boolean {
  return bytes < process.availableMemory() || bytes < storage.room(consent)
}

/** Requests a checkpoint after the current step. Returns false if the module does not support checkpoints. */
export async function requestCheckpoint(execution: RunningTaskHandle): Promise<boolean> {
  try {
    await execution.checkpoint()
    return true
  } catch (error) {
    if (errorCode(error) !== 'sandbox/not-stepwise') throw error
    return false
  }
}
