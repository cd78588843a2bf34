/** Applies what the requester knows about a node beyond this campaign. Each mark lasts only as long as its reason. */
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { NodeRecord } from '../state/state.ts'
import { updateNode } from '../state/updates.ts'
import { evaluateTask } from './decision.ts'
import { discardVote } from './disputes.ts'
import { markSiteFaulty, reopenSuspectResults, scheduleReview } from './review.ts'

const MARKS = ['isOwn', 'isStopped', 'isTrusted', 'isWatched', 'isReadmitted'] as const

/** Copies the requester's lists into the records of the campaign's nodes. */
export function markNodes(ctx: StepContext, event: EventOf<'assign'>): void {
  const { config, plan, nodes } = ctx.state
  const { own, disowned, stopped, trusted, notices } = event
  const hasReferee = ctx.verification.arbiter.runsTasks
  const mayWorkAlone = hasReferee && plan.trustsOwnNodes && config.f > 0 && config.engines !== 'diverse'
  for (const node of Object.values(nodes)) {
    const { id } = node
    const marks = {
      isOwn: (mayWorkAlone && own?.has(id)) || undefined,
      isStopped: (stopped?.has(id) ?? node.isStopped) || undefined,
      isTrusted: trusted?.has(id) || undefined,
      isWatched: (hasReferee && notices?.watched.has(id)) || undefined,
      isReadmitted: (hasReferee && notices?.readmitted.has(id)) || undefined,
    }
    if (MARKS.every((mark) => node[mark] === marks[mark])) continue
    if (hasReferee && node.isStopped && !marks.isStopped) discardResultsOf(ctx, node)
    // A certificate that merely expires casts no doubt on earlier results.
    const isDisowned = node.isOwn && !marks.isOwn && disowned?.has(id)
    if (hasReferee && (isDisowned || (marks.isStopped && !node.isStopped))) scheduleReview(ctx)
    if (hasReferee && marks.isStopped) markSiteFaulty(ctx, node.site)
    updateNode(ctx, node, { ...marks, hasExtraAudit: marks.isWatched && node.hasExtraAudit })
  }
}

/** Ends a node's exclusion from the campaign. Its accusations stay in the report. */
export function readmitNode(ctx: StepContext, event: EventOf<'readmitted'>): void {
  const node = ctx.state.nodes[event.node]
  if (!node?.accused || ctx.state.phase !== 'running') return
  discardResultsOf(ctx, node)
  const record = { isProven: undefined, isDoubted: undefined, verified: undefined, comparisons: undefined }
  updateNode(ctx, node, { ...record, accused: false, strikes: 0 })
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
