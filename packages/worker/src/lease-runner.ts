import { classifyFailure } from '@askee/compute-protocol/failure-codes'
import { errorCode, errorText, type LeaseId, type Milliseconds } from '@askee/core'
import { isRetained } from './admitted.ts'
import { type ExecutionContext, executeLease } from './execution.ts'
import { type CommittedResult, type LeaseData, permitOf } from './lease-data.ts'
import type { WorkerLease } from './state.ts'

/** A result that took this much CPU time is on disk before it is committed to. A cheaper one is stored once it is retained. */
const MIN_CPU_TIME_TO_STORE: Milliseconds = 1000

/** Computes the tasks of leases and reports each outcome to the state machine. */
export class LeaseRunner {
  readonly #context: ExecutionContext
  /** Leases with a task in progress, and the reason why each lease ended, if it has. */
  readonly #active = new Map<LeaseData, { readonly lease: WorkerLease; reason: string | null }>()

  constructor(context: ExecutionContext) {
    this.#context = context
  }

  begin(id: LeaseId): void {
    const { leases, leaseData, running } = this.#context
    const data = leaseData.get(id)
    const lease = leases.get(id)
    // A task may finish while it is being suspended.
    if (data?.result !== null || lease === undefined) return
    this.#active.set(data, { lease, reason: null })
    running.add(lease.consent, this.#run(lease, data))
  }

  /** Kills the tasks of ended consents that are still saving a checkpoint. */
  kill(consents: readonly string[]): void {
    for (const { consent, suspension } of this.#active.keys())
      if (consents.includes(consent)) suspension?.abort()
  }

  /** Handles the end of a lease. Its checkpoint is kept or deleted once the task has stopped. */
  ended(id: LeaseId, data: LeaseData, reason: string): void {
    const active = [...this.#active.values()].findLast(({ lease }) => lease.id === id)
    if (active !== undefined) active.reason = reason
    else if (data.result === null)
      this.#releaseCheckpoint({ campaign: data.signed.id, task: data.task }, reason)
  }

  /** Unpins the checkpoint of an ended lease. Also deletes the checkpoint if this node will not be assigned the task again. */
  #releaseCheckpoint(task: Pick<WorkerLease, 'campaign' | 'task'>, reason: string): void {
    const { saved } = this.#context
    if (reason === 'cancelled' || (classifyFailure(reason) ?? 'engine') !== 'engine') saved.forget(task)
    else saved.detach(task)
  }

  async #run(lease: WorkerLease, data: LeaseData): Promise<void> {
    const { id } = lease
    const { clock, logger, leases, leaseData, mesh, storage } = this.#context
    try {
      const result = await executeLease(this.#context, lease, data, () => {
        if (!data.abort.signal.aborted) leases.step({ type: 'started', now: clock.now(), lease: id })
      })
      // The lease may have ended meanwhile.
      storage.withdraw(id)
      if (leaseData.complete(id, data, result)) await this.#commit(lease, result)
    } catch (error) {
      if (data.abort.signal.aborted) return
      const code = errorCode(error) ?? 'compute/internal'
      const isOutage = code.startsWith('mesh/') && !mesh.isConnected(lease.requester)
      if (isOutage) leases.setReachable(lease.requester, false)
      else if (code !== 'compute/queued')
        logger.warn({ lease: id, error: errorText(error) }, 'a task could not be done here')
      leases.step({ type: 'failed', now: clock.now(), lease: id, code })
    } finally {
      const reason = this.#active.get(data)?.reason
      this.#active.delete(data)
      if (reason != null) this.#releaseCheckpoint(lease, reason)
    }
  }

  async #commit(lease: WorkerLease, { outputBytes, fuel, cpuTime }: CommittedResult): Promise<void> {
    const { clock, leases, leaseData, saved, journal, exchange } = this.#context
    const data = leaseData.get(lease.id) as LeaseData
    if (
      cpuTime >= MIN_CPU_TIME_TO_STORE ||
      data.saved !== null ||
      isRetained(leases.state, lease, clock.now())
    )
      await journal.save([lease])
    // Delete the checkpoint before committing: a second run under this lease could contradict the commitment.
    saved.forget(lease)
    const report = { lease: lease.id, fuel, cpuTime, checkpoint: null }
    data.isReported = await exchange.reportEnd(permitOf(data), report, data.abort.signal)
    if (leases.get(lease.id) !== lease) return
    leases.step({ type: 'computed', now: clock.now(), lease: lease.id, outputBytes, fuel })
  }
}
