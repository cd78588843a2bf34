import type { NodeId } from '@askee/core'
import { penalizeNode } from '../leases/pool.ts'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import { updateLease } from '../state/updates.ts'
import { groupVotes, type Leases } from '../state/votes.ts'

/** The next step for a task, given the checker's verdicts on its results. */
export type CheckerDecision =
  | { readonly kind: 'accepted'; readonly winners: readonly LeaseRecord[] }
  | { readonly kind: 'undecidable'; readonly reason: string }
  /** `wanted` is the number of results that the task now needs. */
  | { readonly kind: 'open'; readonly wanted: number }

/** Whether a revealed result still has to be checked. A trap has no output to check. */
export function isAwaitingChecker({ vote, check }: LeaseRecord): boolean {
  return vote?.trap === null && check === undefined
}

/** Requests a check of a result that was just revealed, or whose check a restart interrupted. */
export function requestCheck(ctx: StepContext, lease: LeaseRecord): void {
  if (lease.vote === null || !isAwaitingChecker(lease)) return
  const { id, node, task, vote } = lease
  ctx.effects.push({ type: 'check', lease: id, node, task, output: vote.output })
}

/**
 * Decides a task from the checker's verdicts. One result that passes is final, whichever node sent it. Each rejected
 * result adds a replica, up to a limit. A trap cannot be checked, so it needs f+1 equal votes.
 */
export function decideByChecker({ config }: CoordinatorState, revealed: Leases): CheckerDecision {
  const right = revealed.find(({ check }) => check?.verdict === 'right')
  if (right !== undefined) return { kind: 'accepted', winners: [right] }
  const checked = revealed.filter(({ vote, check }) => vote?.trap !== null || check !== undefined)
  if (checked.length < revealed.length) return { kind: 'open', wanted: checked.length + 1 }
  const [trapped = []] = groupVotes(checked.filter(({ vote }) => vote?.trap !== null))
  if (trapped.length > config.f) return { kind: 'accepted', winners: trapped }
  if (checked.length < config.policy.voteFactor * (2 * config.f + 1))
    return { kind: 'open', wanted: checked.length + 1 }
  const reason = `the checker finds none of ${checked.length} answers right${lastRemark(checked)}`
  return { kind: 'undecidable', reason }
}

function lastRemark(checked: readonly LeaseRecord[]): string {
  const last = checked.findLast(({ check }) => check?.remark)?.check
  if (last === undefined) return ''
  return `; ${last.verdict === 'none' ? 'it gave no verdict' : 'its last remark'}: ${last.remark}`
}

/** Records the checker's verdict. A node whose result failed gets less work but is not accused yet: the checker may be faulty. */
export function recordCheckerVerdict(ctx: StepContext, lease: LeaseRecord, event: EventOf<'checked'>): void {
  const { verdict, remark } = event
  updateLease(ctx, lease, { check: { verdict, remark } })
  const node = ctx.state.nodes[lease.node]
  if (verdict !== 'right' && node !== undefined) penalizeNode(ctx, node)
}

/** Counts the results of undecided tasks that did not pass the checker. */
export function countRejectedResults({ leases }: CoordinatorState): number {
  return [...leases.values()].filter(isRejected).length
}

function isRejected({ check }: LeaseRecord): boolean {
  return check !== undefined && check.verdict !== 'right'
}

/**
 * Returns the nodes that get low priority in a campaign with a checker: those with a rejected result on an undecided
 * task, and those whose first result is still unchecked. Fabricating results is fast, so a cheating node would
 * otherwise take most tasks before it is caught.
 */
export function findSuspectNodes(state: CoordinatorState): ReadonlySet<NodeId> {
  const suspects = new Set<NodeId>()
  for (const lease of state.leases.values()) {
    const isNew = state.credit[lease.node] === undefined
    if (isRejected(lease) || (isNew && lease.stage !== 'live')) suspects.add(lease.node)
  }
  return suspects
}

/** Whether the checker has rejected some results and passed none. No new task starts then, because the checker may be faulty. */
export function isCheckerRejectingAll(state: CoordinatorState): boolean {
  return !state.isCheckerProven && countRejectedResults(state) > 0
}
