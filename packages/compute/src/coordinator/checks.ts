import type { NodeId } from '@askee/core'
import type { Context } from './context.ts'
import { strike } from './pool.ts'
import type { CoordinatorState, LeaseRecord } from './state.ts'
import { groupVotes } from './votes.ts'

/** What a requester's checker says of an answer; `none` when it gave no verdict. */
export type CheckVerdict = 'right' | 'wrong' | 'none'

/** What is to be done about a task, after what the checker said of its answers. */
export type Weighed =
  | { readonly kind: 'accepted'; readonly winners: readonly LeaseRecord[] }
  | { readonly kind: 'undecidable'; readonly reason: string }
  /** Answers that the task needs now. */
  | { readonly kind: 'open'; readonly wanted: number }

/** Whether the checker has still to look at a revealed answer. A trap leaves nothing to look at. */
export function awaitsCheck({ config }: CoordinatorState, { vote, check }: LeaseRecord): boolean {
  return config.check !== undefined && vote?.trap === null && check === undefined
}

/** Has the checker look at an answer that was just revealed, or that it had not finished with before a restart. */
export function askCheck(ctx: Context, lease: LeaseRecord): void {
  if (lease.stage !== 'revealed' || lease.vote === null || !awaitsCheck(ctx.state, lease)) return
  const { id, node, task, vote } = lease
  ctx.effects.push({ type: 'check', lease: id, node, task, output: vote.output })
}

/**
 * One answer that the checker finds right is final, whoever gave it. Any other wants one more, up to a limit. That the module traps on
 * an input cannot be checked: f+1 nodes have to say the same.
 */
export function weigh({ config }: CoordinatorState, revealed: readonly LeaseRecord[]): Weighed {
  const right = revealed.find(({ check }) => check?.verdict === 'right')
  if (right !== undefined) return { kind: 'accepted', winners: [right] }
  const looked = revealed.filter(({ vote, check }) => vote?.trap !== null || check !== undefined)
  if (looked.length < revealed.length) return { kind: 'open', wanted: looked.length + 1 }
  const [trapped = []] = groupVotes(looked.filter(({ vote }) => vote?.trap !== null))
  if (trapped.length > config.f) return { kind: 'accepted', winners: trapped }
  if (looked.length < config.policy.voteFactor * (2 * config.f + 1)) {
    return { kind: 'open', wanted: looked.length + 1 }
  }
  return {
    kind: 'undecidable',
    reason: `the checker finds none of ${looked.length} answers right${why(looked)}`,
  }
}

function why(looked: readonly LeaseRecord[]): string {
  const last = looked.findLast(({ check }) => check?.remark)?.check
  if (last === undefined) return ''
  return `; ${last.verdict === 'none' ? 'it gave no verdict' : 'its last remark'}: ${last.remark}`
}

/** Keeps what the checker says. Nobody is blamed yet, for the checker may be at fault; but the node gets less. */
export function noteCheck(ctx: Context, lease: LeaseRecord, verdict: CheckVerdict, remark: string): void {
  lease.check = { verdict, remark }
  ctx.changes.add(`lease/${lease.id}`)
  const node = ctx.state.nodes[lease.node]
  if (verdict !== 'right' && node !== undefined) strike(ctx, node)
}

/** Answers that the checker did not find right, of tasks without a result. */
export function refusedAnswers({ leases }: CoordinatorState): number {
  return [...leases.values()].filter(isRefused).length
}

function isRefused({ check }: LeaseRecord): boolean {
  return check !== undefined && check.verdict !== 'right'
}

/**
 * Nodes of which others go first, where a checker decides: those with a refused answer, before another's answer shows who is at fault,
 * and those whose first answer is still to be looked at. Who invents answers is quick, and would have most tasks by then.
 */
export function suspectsOf(state: CoordinatorState): ReadonlySet<NodeId> {
  const suspects = new Set<NodeId>()
  if (state.config.check === undefined) return suspects
  for (const lease of state.leases.values()) {
    const isNew = state.credit[lease.node] === undefined
    if (isRefused(lease) || (isNew && lease.stage !== 'live')) suspects.add(lease.node)
  }
  return suspects
}

/** Whether the checker refused answers and never found one right. Then no task begins, so that a bad checker wastes nobody's time. */
export function isCheckerDoubtful(state: CoordinatorState): boolean {
  return state.config.check !== undefined && !state.isCheckerProven && refusedAnswers(state) > 0
}
