import { hash } from 'node:crypto'
import type { Milliseconds, NodeId } from '@askee/core'
import { isEligibleForTask, mayReturn } from '../leases/pool.ts'
import { maxReplicas, requestReplicas } from '../leases/replicas.ts'
import type { StepContext } from '../state/context.ts'
import { hasOwnVote } from '../state/credibility.ts'
import {
  AUDIT_BUDGET_FRACTION,
  canRefereeRun,
  isRefereeBusy,
  mayUseReferee,
} from '../state/referee-budget.ts'
import type { CoordinatorState } from '../state/state.ts'
import type { OpenTask, TaskRecord } from '../state/task.ts'
import type { RefereeSettings } from '../state/types.ts'
import { updateReferee, updateTask, updateTaskPart } from '../state/updates.ts'
import { type Leases, leasesByStage, longestTimeToCommit, startOf } from '../state/votes.ts'
import { drawExtraAudit } from './notices.ts'
import { isDrawnForOwnAudit } from './own-nodes.ts'
import { requestReferee } from './referee.ts'

/** The probability that an audit by a volunteer exposes a wrong result, assuming that half of the volunteers collude. */
export const HONEST_SHARE = 0.5
const MAX_VOLUNTEER_RATE = 0.1
/** The probability of a volunteer audit in any campaign once collusion has been detected. */
const CONSPIRACY_RATE = 0.2
/** A result that arrives less than this long after its assignment is suspiciously fast: it may be fabricated. */
const QUICK_ANSWER: Milliseconds = 3000
/** Replaces `QUICK_ANSWER` as the limit for suspiciously fast results while another replica of the task is still running. */
const EARLY_ANSWER: Milliseconds = 600_000

/**
 * Whether a task's results arrived so fast that they may be fabricated. The referee then runs the task itself before a result
 * is accepted. Always false after the referee's first run in the campaign, which shows how long a task really takes.
 */
export function isSuspiciouslyFast(state: CoordinatorState, task: TaskRecord, votes: Leases): boolean {
  if (!mayUseReferee(state, task, 'quick-first-answers') || hasOwnVote(state, task, votes)) return false
  const hasStraggler = state.plan.awaitsStragglers && leasesByStage(state, task).live.length > 0
  return longestTimeToCommit(votes) < (hasStraggler ? EARLY_ANSWER : QUICK_ANSWER)
}

/**
 * Decides, once per task, whether the task's matching results are audited and by whom. The random choice depends on the
 * requester's secret and on the commitments, so no node can predict the choice before committing. While the referee is busy,
 * volunteers take over its audits if there are any.
 */
export function decideAudit(ctx: StepContext, task: OpenTask, votes: Leases): void {
  if (task.review.audit !== 'undrawn') return
  const isSuspicious = isSuspiciouslyFast(ctx.state, task, votes)
  if (task.review.isSpared && !isSuspicious) updateTaskPart(ctx, task, 'review', { audit: 'none' })
  else drawAudit(ctx, task, votes, isSuspicious)
  const { review, needsAuditor } = task
  if (review.audit === 'none' && !needsAuditor && drawExtraAudit(ctx, votes))
    updateTask(ctx, task, { needsAuditor: true })
  // A reopened task is drawn again.
  if (task.review.isSpared) updateTaskPart(ctx, task, 'review', { isSpared: false })
}

/**
 * Draws the audit of one of the last tasks while its replicas still run, so that the audit does not add a task's duration to the end of
 * the campaign. The probabilities are the same, and only the auditor learns of the draw.
 */
export function drawAuditEarly(ctx: StepContext, task: OpenTask, isLast: boolean): void {
  const { review, replication, needsAuditor, reference } = task
  if (review.isSpared) return
  if (!ctx.verification.arbiter.runsTasks || review.audit !== 'undrawn' || needsAuditor || reference !== null)
    return
  if (replication.kind === 'single' || replication.kind === 'held' || task.wanted >= maxReplicas(ctx)) return
  const { live, revealed } = leasesByStage(ctx.state, task)
  if (!live.some((lease) => lease.progress && (isLast || ctx.now - startOf(lease) >= EARLY_ANSWER))) return
  if (revealed.length > 0 && isSuspiciouslyFast(ctx.state, task, revealed)) return
  drawAudit(ctx, task, live, false)
  if (task.review.audit === 'none') updateTaskPart(ctx, task, 'review', { audit: 'undrawn', isSpared: true })
  else updateTaskPart(ctx, task, 'review', { isDrawnEarly: true })
  if (task.needsAuditor) requestReplicas(ctx, task, task.wanted + 1)
}

function drawAudit(ctx: StepContext, task: OpenTask, votes: Leases, isSuspicious: boolean): void {
  const { state } = ctx
  const { config, referee, plan } = state
  if (votes.length <= config.f && hasOwnVote(state, task, votes)) {
    // Another volunteer audits an own node if there is one, because that comparison tests both machines.
    const isDrawn = !task.needsAuditor && isDrawnForOwnAudit(state, task.index, votes)
    updateTaskPart(ctx, task, 'review', { audit: isDrawn ? 'volunteer' : 'none', isOwnDraw: true })
    if (isDrawn) updateTask(ctx, task, { needsAuditor: true })
    return
  }
  const { secret, share } = config.referee as RefereeSettings
  const commitments = votes.map(({ id, commitment }) => `${id}/${commitment?.hash}`).sort()
  const digest = hash('sha256', `${secret}/audit/${commitments.join()}`, 'buffer')
  const [forReferee = 1, forVolunteer = 1] = [0, 4].map((at) => digest.readUInt32LE(at) / 2 ** 32)
  const isIdle = !isRefereeBusy(state)
  const isDrawn =
    mayUseReferee(state, task, 'random-audit') &&
    forReferee < AUDIT_BUDGET_FRACTION * share * Math.max(2, plan.expectedReplicas)
  if (isIdle && (isDrawn || isSuspicious)) {
    updateTaskPart(ctx, task, 'review', { audit: 'referee' })
    requestReferee(ctx, task, isDrawn ? 'random-audit' : 'quick-first-answers')
  } else if (!isDrawn && forVolunteer >= volunteerRate(state))
    updateTaskPart(ctx, task, 'review', { audit: 'none' })
  else if (isRefereeOnlyAuditor(ctx, task)) {
    // The referee cannot be a colluder, so fewer of its audits expose a wrong result with the same probability.
    const isKept = isDrawn || forVolunteer < HONEST_SHARE * volunteerRate(state)
    updateTaskPart(ctx, task, 'review', { audit: isKept ? 'referee' : 'none' })
    if (isKept) requestReferee(ctx, task, 'missing-auditor')
  } else {
    if (isDrawn) updateReferee(ctx, { hasDelegatedAudit: true })
    updateTaskPart(ctx, task, 'review', { audit: 'volunteer' })
    updateTask(ctx, task, { needsAuditor: true })
    updateReferee(ctx, { volunteerAudits: referee.volunteerAudits + 1 })
  }
}

/** Whether every volunteer that is present or may return has the task already. After collusion, no audit is spared. */
function isRefereeOnlyAuditor(ctx: StepContext, task: OpenTask): boolean {
  const { state } = ctx
  if (state.referee.hasConspiracy || !canRefereeRun(state, task)) return false
  const couldAudit = (id: NodeId): boolean => mayReturn(ctx, id) && isEligibleForTask(state, task, id)
  return !state.present.values().some(couldAudit) && !state.absent.values().some(couldAudit)
}

function volunteerRate({ config, plan, referee }: CoordinatorState): number {
  if (referee.hasConspiracy) return CONSPIRACY_RATE
  const isBelowLimit = referee.volunteerAudits + 1 <= MAX_VOLUNTEER_RATE * config.count
  return isBelowLimit ? plan.auditRate : 0
}
