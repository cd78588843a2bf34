/**
 * Applies what the requester knows about a node from outside this campaign. That knowledge is copied into the node's record as
 * marks, each of which lasts only as long as its reason. `credibilityOf` derives the weight of the node's votes from the record.
 */
import type { NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import type { EventOf, NodeFilter } from '../state/events.ts'
import type { NodeRecord } from '../state/state.ts'
import { updateNode } from '../state/updates.ts'
import { evaluateTask } from './decision.ts'
import { discardVote } from './disputes.ts'
import { markSiteFaulty, reopenSuspectResults, scheduleReview } from './review.ts'

interface Marks {
  /** The node belongs to the researcher, and this campaign accepts its results without a second vote. */
  readonly isOwn: boolean
  /** The node is excluded for misbehavior outside this campaign. It gets no tasks, and its votes are discarded. */
  readonly isStopped: boolean
  /** The node has earned trust in all campaigns together, so it is credible before it has a record in this one. */
  readonly isTrusted: boolean
  /** Another requester's notice names the node, so one of its results gets an extra audit. */
  readonly isWatched: boolean
  /** The node is on probation. Its vote counts only beside that of a more credible node. */
  readonly isReadmitted: boolean
}

const MARK_NAMES = ['isOwn', 'isStopped', 'isTrusted', 'isWatched', 'isReadmitted'] as const

/** Brings the marks of the campaign's nodes up to date with the requester's lists. */
export function markNodes(ctx: StepContext, lists: EventOf<'assign'>): void {
  for (const node of Object.values(ctx.state.nodes)) {
    const marks = deriveMarks(ctx, lists, node)
    if (MARK_NAMES.every((name) => marks[name] === Boolean(node[name]))) continue
    if (hasReferee(ctx)) reviseResults(ctx, lists, node, marks)
    storeMarks(ctx, node, marks)
  }
}

/** Whether the requester can run tasks itself. Audits and the review of accepted results depend on that. */
function hasReferee(ctx: StepContext): boolean {
  return ctx.verification.arbiter.runsTasks
}

function deriveMarks(ctx: StepContext, lists: EventOf<'assign'>, node: NodeRecord): Marks {
  const { config, plan } = ctx.state
  const ownNodesWorkAlone =
    hasReferee(ctx) && plan.trustsOwnNodes && config.f > 0 && config.engines !== 'diverse'
  const notices = hasReferee(ctx) ? lists.notices : undefined
  return {
    isOwn: ownNodesWorkAlone && includes(lists.own, node.id),
    // Only a list that omits the node ends its exclusion. A missing list does not.
    isStopped: lists.stopped === undefined ? Boolean(node.isStopped) : lists.stopped.has(node.id),
    isTrusted: includes(lists.trusted, node.id),
    isWatched: includes(notices?.watched, node.id),
    isReadmitted: includes(notices?.readmitted, node.id),
  }
}

function includes(list: NodeFilter | undefined, id: NodeId): boolean {
  return list?.has(id) ?? false
}

/** Draws the consequences of new marks for the node's earlier results. `node` still has the old marks. */
function reviseResults(ctx: StepContext, lists: EventOf<'assign'>, node: NodeRecord, marks: Marks): void {
  const exclusionBegins = marks.isStopped && !node.isStopped
  const exclusionEnds = node.isStopped && !marks.isStopped
  // The researcher has withdrawn the node's status as an own node. A certificate that merely expires casts no doubt on results.
  const isDisowned = node.isOwn && !marks.isOwn && includes(lists.disowned, node.id)
  if (exclusionEnds) discardResultsOf(ctx, node)
  if (exclusionBegins || isDisowned) scheduleReview(ctx)
  if (marks.isStopped) markSiteFaulty(ctx, node.site)
}

/** A record stores a mark as `true`, or omits it. */
function storeMarks(ctx: StepContext, node: NodeRecord, marks: Marks): void {
  for (const name of MARK_NAMES) updateNode(ctx, node, { [name]: marks[name] ? true : undefined })
  // A later notice causes an extra audit of its own.
  if (!marks.isWatched) updateNode(ctx, node, { hasExtraAudit: undefined })
}

/** Ends a node's exclusion from the campaign, and gives it the record of a newcomer. Its accusations stay in the report. */
export function readmitNode(ctx: StepContext, event: EventOf<'readmitted'>): void {
  const node = ctx.state.nodes[event.node]
  if (!node?.accused || ctx.state.phase !== 'running') return
  discardResultsOf(ctx, node)
  updateNode(ctx, node, {
    // The evidence against the node: a fraud proof, a suspicion without proof, the accusation and its lost leases.
    isProven: undefined,
    isDoubted: undefined,
    accused: false,
    strikes: 0,
    // The evidence in its favor: its credited results, and those that matched another computation.
    verified: undefined,
    comparisons: undefined,
  })
}

/** Removes all answers of a refuted node, which would count again once its exclusion has ended. */
function discardResultsOf(ctx: StepContext, { id }: NodeRecord): void {
  for (const index of reopenSuspectResults(ctx, Number.POSITIVE_INFINITY)) evaluateTask(ctx, index)
  for (const lease of ctx.state.leases.ofNode(id)) {
    if (lease.stage === 'live' || ctx.state.leases.get(lease.id) === undefined) continue
    discardVote(ctx, lease)
    evaluateTask(ctx, lease.task)
  }
}
