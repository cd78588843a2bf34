import type { CampaignId, Milliseconds } from '@askee/core'

/** Options for tasks that take hours instead of the default minutes. */
export interface LongTasksInit {
  /** CPU time of each task on a machine of median speed. */
  readonly cpuTime: Milliseconds
  /** With `off`, an interrupted task restarts from the beginning. That serves as a control. */
  readonly checkpoints: 'on' | 'off'
}

/** Fuel per millisecond of CPU time on a machine of median speed. */
export const FUEL_PER_MILLISECOND = 1e7
/** The CPU share of a default invitation. */
export const INVITATION_CPU_SHARE = 0.5
/** The size of every simulated checkpoint. It is transferred whole, as if all of the task's memory had changed. */
export const CHECKPOINT_BYTES = 64 * 1024 ** 2
/** CPU time to write a checkpoint and start the next process. */
export const CHECKPOINT_CPU_TIME: Milliseconds = 1000
/** The part of a task's CPU time that is not spent on its checkpoint of each minute. */
export const CHECKPOINT_EFFICIENCY = 1 - CHECKPOINT_CPU_TIME / 60_000
/** Time to transfer a checkpoint at a default invitation's 10 Mbit/s. */
export const CHECKPOINT_TRANSFER_TIME: Milliseconds = CHECKPOINT_BYTES / 1250

/** The part of a task, between two fuel counts, that one machine computed. */
export interface Stretch {
  readonly from: number
  readonly to: number
  readonly cpuTime: Milliseconds
}

/** Accounts for the CPU time that volunteers donate to long tasks. */
export class DonatedTimeTracker {
  readonly #stretches = new Map<string, Stretch[]>()
  #overhead: Milliseconds = 0

  /** Records that a machine computed a fuel range of a task. */
  computed(campaign: CampaignId, task: number, stretch: Stretch): void {
    const key = `${campaign}/${task}`
    const stretches = this.#stretches.get(key) ?? []
    if (stretch.to > stretch.from) stretches.push(stretch)
    this.#stretches.set(key, stretches)
  }

  checkpointed(cpuTime = CHECKPOINT_CPU_TIME): void {
    this.#overhead += cpuTime
  }

  /**
   * Returns the donated CPU time and how much of it was lost. Time is lost by writing checkpoints, and by computing a part of a
   * task more often than the campaign asked for.
   * @param replicas how many replicas the campaign requests for each task
   */
  totals(replicas: number): { readonly donated: Milliseconds; readonly lost: Milliseconds } {
    let [donated, lost] = [this.#overhead, this.#overhead]
    for (const stretches of this.#stretches.values()) {
      const edges = stretches.flatMap(({ from, to, cpuTime }) => [
        { at: from, count: 1, cost: cpuTime / (to - from) },
        { at: to, count: -1, cost: -cpuTime / (to - from) },
      ])
      let [at, count, cost] = [0, 0, 0]
      for (const edge of edges.sort((a, b) => a.at - b.at)) {
        const time = (edge.at - at) * cost
        donated += time
        if (count > replicas) lost += (time * (count - replicas)) / count
        ;[at, count, cost] = [edge.at, count + edge.count, cost + edge.cost]
      }
    }
    return { donated, lost }
  }
}
