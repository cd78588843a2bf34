import type { Clock, Milliseconds, NodeId } from '@askee/core'
import type { CoordinatorEffect } from '../coordinator/state/events.ts'
import type { Campaign } from './campaign.ts'

/** How long a recalled lease takes to reach the idle node. */
const MOVE_TIME: Milliseconds = 1000

/** The slots that a requester's campaigns share. A coordinator knows only its own leases, so a busy node may look idle to it. */
export class SharedSlots {
  readonly #clock: Clock
  readonly #running = new Set<Campaign>()
  #lastRecall: { readonly campaign: Campaign; readonly at: Milliseconds } | null = null

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Records a step of a campaign's coordinator. */
  record(campaign: Campaign, effects: readonly CoordinatorEffect[]): void {
    if (effects.some(({ type }) => type === 'recall'))
      this.#lastRecall = { campaign, at: this.#clock.monotonic() }
    if (campaign.state.phase === 'running') this.#running.add(campaign)
    else {
      this.#running.delete(campaign)
      if (this.#lastRecall?.campaign === campaign) this.#lastRecall = null
    }
  }

  /** Whether other campaigns fill the slots that this campaign has left free on a node. */
  isFilled(campaign: Campaign, node: NodeId): boolean {
    const { slots = 1, inFlight = 0 } = campaign.state.nodes[node] ?? {}
    let others = 0
    for (const other of this.#running) {
      if (other !== campaign) others += other.state.nodes[node]?.inFlight ?? 0
      if (others > 0 && others + inFlight >= slots) return true
    }
    return false
  }

  /** Whether another campaign is moving leases to the idle nodes. Otherwise all campaigns would claim the same slot at once. */
  areClaimed(campaign: Campaign): boolean {
    const last = this.#lastRecall
    return last !== null && last.campaign !== campaign && this.#clock.monotonic() - last.at < MOVE_TIME
  }
}
