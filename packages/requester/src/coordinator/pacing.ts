import type { Milliseconds, Timestamp } from '@askee/core'
import { countNodes } from './leases/pool.ts'
import type { CoordinatorState } from './state/state.ts'
import { MAX_SWEEP_DELAY } from './state/timing.ts'

/** A pool below this size gets an assignment round after every batch of events. */
const MIN_PACED_NODES = 128
/** An assignment round is due after one event for this many nodes, or after `ROUND_DELAY_PER_NODE` for each node. */
const NODES_PER_EVENT = 16
const ROUND_DELAY_PER_NODE: Milliseconds = 0.5
const SWEEP_DELAY_PER_RECORD: Milliseconds = 1
const MIN_REBALANCE_DELAY: Milliseconds = 500

/**
 * Decides when a campaign gets its `assign` and `sweep` events. Both visit all nodes or leases, so the larger the campaign, the
 * rarer they are. Their cost per event and their share of the CPU then stay constant. The caller must ask periodically, even
 * when no event arrives.
 */
export class CoordinatorPacer {
  #events = 0
  #assignedAt = Number.NEGATIVE_INFINITY
  #sweptAt = Number.NEGATIVE_INFINITY
  #rebalancedAt = Number.NEGATIVE_INFINITY

  /**
   * Whether to run an assignment round now.
   * @param events the number of events that were applied since the last call
   */
  shouldAssign(state: CoordinatorState, events: number, now: Timestamp): boolean {
    const nodes = countNodes(state)
    this.#events += events
    const isDue =
      nodes < MIN_PACED_NODES ||
      this.#events * NODES_PER_EVENT >= nodes ||
      // The clock may have been set back.
      Math.abs(now - this.#assignedAt) >= nodes * ROUND_DELAY_PER_NODE
    if (!isDue) return false
    this.#events = 0
    this.#assignedAt = now
    return true
  }

  /** Whether the assignment round that runs now also rebalances. */
  shouldRebalance(state: CoordinatorState, now: Timestamp): boolean {
    if (Math.abs(now - this.#rebalancedAt) < Math.max(MIN_REBALANCE_DELAY, sweepDelay(state))) return false
    this.#rebalancedAt = now
    return true
  }

  /** Whether to check the campaign's timeouts now. */
  shouldSweep(state: CoordinatorState, now: Timestamp): boolean {
    if (Math.abs(now - this.#sweptAt) < sweepDelay(state) && now < state.config.deadline) return false
    this.#sweptAt = now
    return true
  }
}

function sweepDelay(state: CoordinatorState): Milliseconds {
  const records = countNodes(state) + state.leases.size + state.retry.size
  return Math.min(MAX_SWEEP_DELAY, records * SWEEP_DELAY_PER_RECORD)
}
