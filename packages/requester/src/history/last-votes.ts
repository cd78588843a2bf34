import { BoundedMap, type CampaignId, getOrInsert, type NodeId } from '@askee/core'
import type { LastVote } from '../api.ts'
import type { CoordinatorState } from '../coordinator/state/state.ts'

const MAX_VOLUNTEERS = 20_000

/**
 * Each volunteer's latest verdict, in a form that the volunteer may learn. It must not show whether the task was audited, was a
 * probe or was computed alone; docs/security/threat-model.md gives the reasons.
 */
export class LastVotes {
  readonly #votes = new BoundedMap<NodeId, { vote: LastVote; count: number }>(MAX_VOLUNTEERS)
  /** The nodes that have a verdict in each running campaign. */
  readonly #voters = new Map<CampaignId, Set<NodeId>>()

  get(node: NodeId): LastVote | undefined {
    return this.#votes.get(node)?.vote
  }

  countVerdicts(node: NodeId): number | null {
    const isOpen = this.#voters.values().some((voters) => voters.has(node))
    return isOpen ? (this.#votes.get(node)?.count ?? 0) : null
  }

  add(state: CoordinatorState, node: NodeId, vote: Omit<LastVote, 'others'>): void {
    // If every answer of this node needs a second computer, saying so reveals nothing about this task.
    const isConfirmed = state.plan.expectedReplicas > 1 && !state.nodes[node]?.isOwn
    const others = vote.verdict === 'accepted' && isConfirmed ? 1 : null
    this.#votes.set(node, { vote: { ...vote, others }, count: (this.#votes.get(node)?.count ?? 0) + 1 })
    getOrInsert(this.#voters, vote.campaign, () => new Set()).add(node)
  }

  /** Completes the counts of a campaign that has ended. */
  end(campaign: CampaignId, state: CoordinatorState): void {
    for (const node of this.#voters.get(campaign) ?? []) {
      const last = this.#votes.get(node)
      if (last?.vote.campaign === campaign && last.vote.others !== null)
        last.vote = { ...last.vote, others: countOthers(state, last.vote.task) }
    }
    this.#voters.delete(campaign)
  }
}

/** Counts only the replicas that every task gets, so that an audit stays unseen. The referee counts as a computer. */
function countOthers({ tasks, plan }: CoordinatorState, index: number): number | null {
  const task = tasks[index]
  if (task?.status !== 'accepted' || task.review.isCorrected) return null
  const equal = Object.values(task.agreed).reduce((sum, votes) => sum + votes, task.reference ? 1 : 0)
  return Math.max(1, Math.min(equal, plan.expectedReplicas) - 1)
}
