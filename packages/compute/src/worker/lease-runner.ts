import { errorCode, errorText, type LeaseId } from '@askee/core'
import { classifyFailure } from '../coordinator/failures.ts'
import { type ExecutionContext, executeLease } from './execution.ts'
import type { LeaseData } from './lease-data.ts'
import type { WorkerLease } from './state.ts'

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
    if (data === undefined || lease === undefined) return
    this.#active.set(data, { lease, reason: null })
    running.add(lease.consent, this.#run(lease, data))
  }

  /** Lets these leases' tasks (by default all) save a checkpoint when they are aborted, instead of being killed. */
  suspend(leases?: ReadonlySet<LeaseId>): void {
    for (const [data, { lease }] of this.#active) {
      if (leases?.has(lease.id) ?? true) data.suspension ??= new AbortController()
    }
  }

  /** Kills the tasks of ended consents that are still saving a checkpoint. */
  kill(consents: readonly string[]): void {
    for (const { consent, suspension } of this.#active.keys())
      if (consents.includes(consent)) suspension?.abort()
  }

  /** Handles the end of a lease. Its checkpoint is kept or deleted once the task has stopped. */
  ended(data: LeaseData, reason: string): void {
    const active = this.#active.get(data)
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
    const { clock, logger, leases, leaseData, saved, storage } = this.#context
    try {
      const result = await executeLease(this.#context, lease, data, () => {
        if (lease.stage === 'fetching') leases.step({ type: 'started', now: clock.now(), lease: id })
      })
      // The lease may have ended meanwhile.
      storage.withdraw(id)
      if (!leaseData.complete(id, data, result)) return
      // Delete the checkpoint before committing: a second run under this lease could contradict the commitment.
      saved.forget(lease)
      const { outputBytes, fuel } = result
      leases.step({ type: 'computed', now: clock.now(), lease: id, outputBytes, fuel })
    } catch (error) {
      if (data.abort.signal.aborted) return
      const code = errorCode(error) ?? 'compute/internal'
      if (code !== 'compute/queued')
        logger.warn({ lease: id, error: errorText(error) }, 'a task could not be done here')
      leases.step({ type: 'failed', now: clock.now(), lease: id, code })
    } finally {
      const reason = this.#active.get(data)?.reason
      this.#active.delete(data)
      if (reason != null) this.#releaseCheckpoint(lease, reason)
    }
  }
}
