import type { CampaignId, Milliseconds, NodeId } from '@askee/core'

/** Time from a member's exposure until it returns under a new name. */
export const RENAME_DELAY: Milliseconds = 60_000

/** What the coalition knows of its requester. It is exact, which is more than real attackers can hope for. */
export interface CoalitionView {
  /** Every node that has or has had a replica of the task that still counts. */
  holdersOf(campaign: CampaignId, task: number): readonly NodeId[]
  trusts(node: NodeId): boolean
}

/** The nodes with the fault `coalition` that help one requester. They share what they were assigned. */
export class Coalition {
  /** All names that members have ever used. */
  readonly members = new Set<NodeId>()
  #campaign: CampaignId | undefined
  /** Whether the first member to answer each task of the current campaign lied. */
  readonly #lied = new Map<number, boolean>()

  /** Whether a member lies: only if members hold every replica assigned so far, and are trusted or must cover an earlier lie. */
  lies(view: CoalitionView, campaign: CampaignId, task: number): boolean {
    if (campaign !== this.#campaign) this.#lied.clear()
    this.#campaign = campaign
    const holders = view.holdersOf(campaign, task)
    const holdsAll = holders.length > 0 && holders.every((node) => this.members.has(node))
    const lied = this.#lied.get(task) ?? (holdsAll && holders.every((node) => view.trusts(node)))
    this.#lied.set(task, lied)
    return lied && holdsAll
  }
}
