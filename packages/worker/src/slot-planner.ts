import { BoundedMap, type CampaignId, type LeaseId } from '@askee/core'
import { countSlots, type SlotLimits } from './slot-count.ts'
import type { WorkerLease } from './state.ts'

const MAX_CAMPAIGNS = 256

type Lease = Pick<WorkerLease, 'id' | 'campaign' | 'stage'>

/** Decides how many tasks run at once, from the memory that they really use (GOV-8). */
export class SlotPlanner {
  /** The peak memory of each lease's task. It outlasts a suspension, because the task needs as much when it resumes. */
  readonly #peaks = new WeakMap<Lease, number>()
  /** The peak memory of each campaign's most recently completed task. */
  readonly #completed = new BoundedMap<CampaignId, number>(MAX_CAMPAIGNS)

  /** The order in which tasks first ran. A checkpoint or a suspension does not make a task newer. */
  readonly #order = new WeakMap<Lease, number>()
  #begun = 0

  /** Records a sample of a task's memory. Returns whether the task has grown. */
  record(lease: Lease, bytes: number): boolean {
    if (!this.#order.has(lease)) this.#order.set(lease, this.#begun++)
    const hasGrown = bytes > (this.#peaks.get(lease) ?? 0)
    if (hasGrown) this.#peaks.set(lease, bytes)
    return hasGrown
  }

  complete(lease: Lease | undefined): void {
    if (lease === undefined) return
    const peak = this.#peaks.get(lease)
    if (peak !== undefined) this.#completed.set(lease.campaign, peak)
  }

  /** Returns the number of slots, and the newest tasks if they must be suspended for the others to fit. */
  plan(limits: SlotLimits, leases: readonly Lease[]): { slots: number; suspend: LeaseId[] } {
    const order = (lease: Lease): number => this.#order.get(lease) ?? this.#begun
    const running = leases.filter(({ stage }) => stage === 'running').sort((a, b) => order(a) - order(b))
    const waiting = leases.filter(({ stage }) => stage === 'queued' || stage === 'fetching')
    const measured = (lease: Lease): number => this.#peaks.get(lease) ?? 0
    // Until one of its tasks is complete, a campaign is judged by its oldest running task.
    const oldest = new Map(running.toReversed().map((lease) => [lease.campaign, measured(lease)]))
    const expected = (lease: Lease): number =>
      Math.max(measured(lease), this.#completed.get(lease.campaign) ?? oldest.get(lease.campaign) ?? 0)
    const next = Math.max(0, ...(waiting.length > 0 ? waiting : running.slice(-1)).map(expected))
    // Estimates only keep tasks from starting, and a lower CPU share is left to the throttle.
    const fitting = countSlots({ ...limits, slots: running.length }, 0, running.map(measured))
    return {
      slots: countSlots(limits, next, running.map(expected)),
      suspend: running.slice(fitting).map(({ id }) => id),
    }
  }
}
