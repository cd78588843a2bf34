import type { CampaignId, Milliseconds, NodeId } from '@askee/core'

/** Time from the exposure of a coalition member until it returns with a new identity. */
export const NEW_IDENTITY_DELAY: Milliseconds = 60_000

/** What the coalition knows about its requester's state. This knowledge is exact, unlike that of real attackers. */
export interface AttackerViewOfRequester {
  /** Returns the nodes that hold a replica of the task, or whose finished replica still counts. */
  holdersOf(campaign: CampaignId, task: number): readonly NodeId[]
  trusts(node: NodeId): boolean
}

/** The colluding volunteers of one requester (fault kind `coalition`). They know each other's assignments. */
export class AttackerCoalition {
  /** All node ids that members have ever used. */
  readonly members = new Set<NodeId>()
  #campaign: CampaignId | undefined
  /** For each task of the current campaign, whether the first member that answered it lied. */
  readonly #lied = new Map<number, boolean>()

  /** Whether to lie: only if members hold all of the task's replicas, and all were trusted when the first of them answered. */
  lies(view: AttackerViewOfRequester, campaign: CampaignId, task: number): boolean {
    if (campaign !== this.#campaign) this.#lied.clear()
    this.#campaign = campaign
    const holders = view.holdersOf(campaign, task)
    const holdsAll = holders.length > 0 && holders.every((node) => this.members.has(node))
    const lied = this.#lied.get(task) ?? (holdsAll && holders.every((node) => view.trusts(node)))
    this.#lied.set(task, lied)
    return lied && holdsAll
  }
}
