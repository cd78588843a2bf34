import { AskeeError, errorCode, type Milliseconds } from '@askee/core'
import type { ExecutionOutcome, RunningTaskHandle } from '@askee/sandbox'
import type { LostWorkReporter } from '../checkpoints/lost-work.ts'
import type { WorkerContext } from '../context.ts'
import type { CpuThrottle } from '../limits/cpu-throttle.ts'
import type { CpuTimeTracker } from '../limits/cpu-time-tracker.ts'
import {
  MIN_CPU_TIME_TO_CHECKPOINT,
  SUSPEND_CPU_TIME_PER_GIB,
  SUSPEND_POLL_PERIOD,
  SUSPEND_TIMEOUT,
  SUSPEND_TIMEOUT_PER_GIB,
} from '../timing.ts'
import type { Permit } from './consent-guard.ts'
import type { Run } from './run.ts'

export interface SupervisionContext extends WorkerContext {
  readonly throttle: CpuThrottle
  readonly lostWork: LostWorkReporter
  readonly cpuTimeTracker: CpuTimeTracker
}

export interface TaskProcessOutcome {
  readonly outcome: ExecutionOutcome
  /** CPU time on this machine. */
  readonly spent: Milliseconds
}

const MIN_SPOOL_PROGRESS_BYTES = 8 * 1024 ** 2

/** Supervises a task's process until it exits: applies freezes and the CPU limit, and stops it when its run is stopped. */
export async function superviseExecution(
  context: SupervisionContext,
  { run, permit }: { readonly run: Run; readonly permit: Permit },
  execution: RunningTaskHandle,
  spooledBytes = (): number => 0,
): Promise<TaskProcessOutcome> {
  const { throttle, cpuTimeTracker, timers, logger, lostWork, leases, clock } = context
  const { lease, signal, killSignal } = run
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
      lostWork.add(permit, { task: lease.task, kind: 'progress-lost', code, cpuTime })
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
    const maxCpuTime = cpuTime + context.init.suspendCpuTime + gib * SUSPEND_CPU_TIME_PER_GIB
    const poll = async (): Promise<void> => {
      if ((await execution.usage()).cpuTime > maxCpuTime)
        abandon('checkpoint/long-step', 'its current step is too long')
    }
    void execution.outcome.then(timers.every(SUSPEND_POLL_PERIOD, () => void poll().catch(() => undefined)))
    if (!(await requestCheckpoint(execution)))
      abandon('checkpoint/unsupported', 'its module has no checkpoints')
  }
  const onAbort = (): void => {
    if (!killSignal.aborted) suspend().catch(kill)
  }
  const onMemory = (bytes: number): void => {
    if (bytes <= lease.peakBytes || !run.isLeased) return
    const effects = leases.step({ type: 'measured', now: clock.now(), lease: lease.id, bytes })
    if (effects.some(({ type }) => type === 'suspend'))
      logger.info({ lease: lease.id, bytes }, 'the newest tasks are suspended until there is memory for them')
  }
  let isUnstoppable = false
  const onUnfreezable = (): void => {
    isUnstoppable = true
    kill()
  }
  const over = throttle.add(lease.consent, execution, onUnfreezable, onMemory)
  if (signal.aborted) kill()
  else signal.addEventListener('abort', onAbort, { once: true })
  killSignal.addEventListener('abort', kill, { once: true })
  const outcome = await execution.outcome
  killSignal.removeEventListener('abort', kill)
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
  return bytes < storage.room(consent) || bytes < process.availableMemory()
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
