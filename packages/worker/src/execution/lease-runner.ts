import { classifyFailure } from '@askee/compute-protocol/failure-codes'
import {
  AskeeError,
  errorCode,
  errorText,
  isDiskFull,
  type LeaseId,
  MIN_RESUMABLE_BLOCK_BYTES,
} from '@askee/core'
import { type CommittedResult, type LeaseData, permitOf } from '../data/lease-data.ts'
import { isRetained, WORKER_PAUSED_CODE } from '../protocol/admitted.ts'
import { MIN_CPU_TIME_TO_STORE } from '../timing.ts'
import { type ExecutionContext, executeLease } from './execution.ts'
import type { Run } from './run.ts'

/** Starts the run of a lease that is fetching. An aborted download may still be ending; the new run then follows it. */
export function startRun(context: ExecutionContext, id: LeaseId): void {
  const { leases, leaseData, runs } = context
  const [lease, data, previous] = [leases.get(id), leaseData.get(id), runs.get(id)]
  if (lease?.stage !== 'fetching' || data === undefined) return
  if (previous === undefined) void runs.start(lease, (run) => compute(context, run, data))
  else if (previous.signal.aborted) void runs.ended(id)?.then(() => startRun(context, id))
}

/** Stops the run of a lease that has ended. Its checkpoint is unpinned or deleted once the task's process has exited. */
export function endRun(context: ExecutionContext, id: LeaseId, data: LeaseData, reason: string): void {
  const { runs, saved, isPaused } = context
  const run = runs.get(id)
  const error = new AskeeError('compute/dropped', reason)
  // A paused task saves a checkpoint, in case it is assigned again.
  if (isPaused() && reason === WORKER_PAUSED_CODE) run?.suspend(error)
  else run?.kill(error)
  if (data.result !== null) return
  const task = { campaign: data.signed.id, task: data.task }
  const isFinal = reason === 'cancelled' || (classifyFailure(reason) ?? 'engine') !== 'engine'
  const release = (): void => (isFinal ? saved.forget(task) : saved.detach(task))
  if (run?.hasSlot && run.lease.campaign === task.campaign && run.lease.task === task.task)
    run.onExit = release
  else release()
}

/** Computes a lease's task, and reports the outcome to the state machine. Never rejects. */
async function compute(context: ExecutionContext, run: Run, data: LeaseData): Promise<void> {
  const { clock, logger, leases, mesh } = context
  const { id, requester } = run.lease
  try {
    const result = await executeLease(context, run, data)
    if (run.isLeased) await commit(context, run, data, result)
    else result.release()
  } catch (error) {
    if (!run.isLeased || (run.signal.aborted && run.lease.stage !== 'finished')) return
    const code = isDiskFull(error) ? 'blocks/disk-full' : (errorCode(error) ?? 'compute/internal')
    const isOutage = code.startsWith('mesh/') && !mesh.isConnected(requester)
    if (isOutage) leases.setReachable(requester, false)
    else logger.warn({ lease: id, error: errorText(error) }, 'a task could not be done here')
    leases.step({ type: 'failed', now: clock.now(), lease: id, code })
    if (!isOutage) context.onTaskError?.(run.lease, code, error)
  }
}

async function commit(
  context: ExecutionContext,
  run: Run,
  data: LeaseData,
  result: CommittedResult,
): Promise<void> {
  const { clock, leases, leaseData, saved, storage, journal, exchange } = context
  const { lease } = run
  const { outputBytes, fuel, cpuTime } = result
  storage.withdraw(lease.id)
  leaseData.complete(data, result)
  const isCostly = cpuTime >= MIN_CPU_TIME_TO_STORE || outputBytes >= MIN_RESUMABLE_BLOCK_BYTES
  if (isCostly || data.saved !== null || isRetained(leases.state, lease, clock.now()))
    await journal.save([lease])
  // Delete the checkpoint before committing: a second run under this lease could contradict the commitment.
  saved.forget(lease)
  const report = { lease: lease.id, fuel, cpuTime, checkpoint: null }
  data.isReported = await exchange.reportEnd(permitOf(data), report, run.killSignal)
  if (!run.isLeased) return
  leases.step({ type: 'computed', now: clock.now(), lease: lease.id, outputBytes, fuel })
  const { requester, campaign, task } = lease
  context.completions.emit({ requester, campaign, task, purpose: data.signed.manifest.purpose })
}
