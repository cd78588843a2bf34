/** How far the coordinator believes a node. Every rule about whose claim counts is based on `credibilityOf` (CMP-15). */

import type { NodeId } from '@askee/core'
import type { CoordinatorState, LeaseRecord, NodeRecord } from './state.ts'
import type { TaskRecord } from './task.ts'

/** The levels in ascending order. */
export const CREDIBILITY = {
  /** Proven wrong in this campaign, or excluded from all. Its votes are discarded. */
  refuted: 0,
  /** May have lied, but there is no proof. Its results need an auditor. */
  doubted: 1,
  /** Readmitted after an exclusion. Its vote counts only beside that of a more credible node. */
  probation: 2,
  /** Has no record. Its vote counts, but it cannot establish anything else. */
  unproven: 3,
  /** Has a record in this campaign, or was trusted before it. */
  proven: 4,
  /** Belongs to the researcher, and establishes a fact alone. */
  own: 5,
} as const

export function credibilityOf(node: NodeRecord | undefined): number {
  if (node === undefined) return CREDIBILITY.unproven
  if (node.accused || node.isStopped) return CREDIBILITY.refuted
  if (node.isDoubted) return CREDIBILITY.doubted
  if (node.isReadmitted) return CREDIBILITY.probation
  if (node.isOwn) return CREDIBILITY.own
  return (node.verified ?? node.isTrusted) ? CREDIBILITY.proven : CREDIBILITY.unproven
}

export function isCredible(node: NodeRecord | undefined): boolean {
  return credibilityOf(node) >= CREDIBILITY.proven
}

export function isOwnNode(node: NodeRecord | undefined): boolean {
  return credibilityOf(node) === CREDIBILITY.own
}

/** Whether a node of the site has given a wrong result. Its host may have worked under any of the site's identities. */
export function isFaultySite({ referee }: CoordinatorState, site: NodeId | undefined): boolean {
  return site !== undefined && referee.faultySites?.includes(site) === true
}

/** Identifies the node's host if its site is faulty. A node that names no host counts as a separate one. */
export function suspectHostOf(
  state: CoordinatorState,
  id: NodeId,
  site = state.nodes[id]?.site,
): string | undefined {
  return isFaultySite(state, site) ? `${site}/${state.nodes[id]?.host ?? id}` : undefined
}

/**
 * The nodes of one site are one voter, unless they are compared only to find faulty hardware. That holds for own nodes, and for
 * a faulty site in a campaign that expects no liar.
 */
export function voterOf(state: CoordinatorState, id: NodeId, site = state.nodes[id]?.site): NodeId {
  if (state.config.f === 0 && isFaultySite(state, site)) return id
  return site === undefined || isOwnNode(state.nodes[id]) ? id : site
}

export function countVoters(state: CoordinatorState, nodes: readonly NodeId[]): number {
  return new Set(nodes.map((id) => voterOf(state, id))).size
}

/** The main rule: f+1 credible nodes, or one own node, establish what they claim. The referee or an auditor checks a sample. */
export function establishesClaim(state: CoordinatorState, claimants: readonly NodeId[]): boolean {
  const credible = claimants.filter((id) => isCredible(state.nodes[id]))
  return countVoters(state, credible) > state.config.f || credible.some((id) => isOwnNode(state.nodes[id]))
}

export type Voter = Pick<LeaseRecord, 'node' | 'site' | 'isResumed' | 'isAuditor'>

/** A node that resumed from a checkpoint vouches only for the part after it, and the checkpoint's authors for the rest. */
function credibilityOfVote(state: CoordinatorState, task: TaskRecord, { node, isResumed }: Voter): number {
  return Math.min(
    credibilityOf(state.nodes[node]),
    isResumed ? credibilityOfCheckpoint(state, task) : CREDIBILITY.own,
  )
}

/** The credibility of the task's agreed checkpoint: `own`, `proven` or `doubted`. */
export function credibilityOfCheckpoint({ nodes }: CoordinatorState, { checkpoints }: TaskRecord): number {
  const authors = checkpoints.agreed?.authors?.map((id) => credibilityOf(nodes[id])) ?? [CREDIBILITY.proven]
  const lowest = Math.min(...authors)
  if (lowest === CREDIBILITY.own) return lowest
  return lowest > CREDIBILITY.doubted ? CREDIBILITY.proven : CREDIBILITY.doubted
}

/** Whether one of the votes suffices alone. */
export function hasOwnVote(state: CoordinatorState, task: TaskRecord, votes: readonly Voter[]): boolean {
  return votes.some((vote) => credibilityOfVote(state, task, vote) === CREDIBILITY.own)
}

/** The number of equal votes that decide a task. */
export function quorumFor(state: CoordinatorState, task: TaskRecord, votes: readonly Voter[]): number {
  return hasOwnVote(state, task, votes) ? 1 : state.config.f + 1
}

/** Whether one host of a faulty site could have corrupted all these votes, directly or through the checkpoint that they resumed from. */
function restsOnSuspectHost(state: CoordinatorState, task: TaskRecord, votes: readonly Voter[]): boolean {
  if (state.referee.faultySites === undefined) return false
  const authors = new Set(task.checkpoints.agreed?.authors?.map((id) => suspectHostOf(state, id)))
  const sources = votes.map(({ node, site, isResumed }) => [
    suspectHostOf(state, node, site),
    ...(isResumed && authors.size === 1 ? authors : []),
  ])
  return (
    sources[0]?.some((host) => host !== undefined && sources.every((hosts) => hosts.includes(host))) ?? false
  )
}

/**
 * Whether a result with these equal votes must be computed once more. It stands if an own node voted for it, or an
 * auditor and f others that are not doubted. Otherwise a doubted voter puts it in doubt, and so does any collusion.
 * Once collusion is known, f no longer bounds the liars, so the auditor needs f+1 others. One host of a faulty site never suffices.
 */
export function isResultInDoubt(state: CoordinatorState, task: TaskRecord, votes: readonly Voter[]): boolean {
  const levels = votes.map((vote) => credibilityOfVote(state, task, vote))
  const [lowest, highest] = [Math.min(...levels), Math.max(...levels)]
  if (lowest === CREDIBILITY.refuted || highest <= CREDIBILITY.probation) return true
  if (restsOnSuspectHost(state, task, votes)) return true
  if (highest === CREDIBILITY.own) return false
  // They voted as own nodes, and have been disowned.
  const voters = new Set(votes.map(({ node, site }) => site ?? node)).size
  if (voters < votes.length && voters <= state.config.f) return true
  const undoubted = votes.filter(({ node }) => credibilityOf(state.nodes[node]) > CREDIBILITY.doubted)
  const { hasConspiracy = false } = state.referee
  const others = state.config.f + (hasConspiracy ? 1 : 0)
  if (undoubted.length > others && undoubted.some(({ isAuditor }) => isAuditor)) return false
  return hasConspiracy || lowest === CREDIBILITY.doubted
}
