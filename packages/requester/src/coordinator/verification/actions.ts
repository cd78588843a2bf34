import { releaseLastReplica, requestReplicas } from '../leases/replicas.ts'
import { requestReveal } from '../leases/reveals.ts'
import { updateTask, updateTaskPart } from '../state/updates.ts'
import { outstandingLeases } from '../state/votes.ts'
import { decideAudit } from './audits.ts'
import { countDecidingReplicas } from './backlog.ts'
import { startDispute } from './disputes.ts'
import { findQuickVotes } from './invented-answers.ts'
import { probeVoters } from './probes.ts'
import { requestReferee } from './referee.ts'
import { startRepetition } from './repetitions.ts'
import { recordCollusion } from './review.ts'
import type { Action, ActionName, Evaluation } from './rules/rule.ts'

const ACTIONS: Readonly<Record<ActionName, (evaluation: Evaluation) => void>> = {
  'probe-quick-voters': ({ ctx, state, stages }) => probeVoters(ctx, findQuickVotes(state, stages.revealed)),
  'probe-voters': ({ ctx, stages }) => probeVoters(ctx, stages.revealed),
  'request-reveals': ({ ctx, stages }) => {
    for (const lease of stages.committed) requestReveal(ctx, lease)
  },
  'record-failed-audit': ({ ctx, task }) => updateTaskPart(ctx, task, 'review', { hasFailedAudit: true }),
  'record-recomputation': ({ ctx, task }) => {
    if (!task.needsAuditor) updateTaskPart(ctx, task, 'review', { isRecomputed: true })
  },
  'record-collusion': ({ ctx }) => recordCollusion(ctx),
  'require-auditor': ({ ctx, task }) => {
    if (!task.needsAuditor) updateTask(ctx, task, { needsAuditor: true })
  },
  'draw-audit': ({ ctx, task, leading }) => decideAudit(ctx, task, leading),
  'release-last-replica': ({ ctx, task }) => releaseLastReplica(ctx, task),
  'replace-lost-replicas': ({ ctx, task }) => requestReplicas(ctx, task, 0),
  'add-replica': ({ ctx, task, stages }) =>
    requestReplicas(ctx, task, outstandingLeases(stages).length > 0 ? 0 : stages.revealed.length + 1),
  'add-deciding-replicas': ({ ctx, state, task, stages }) =>
    requestReplicas(ctx, task, countDecidingReplicas(state, stages.revealed)),
  'start-repetition': ({ ctx, task, leading: [vote] }) => vote && startRepetition(ctx, task, vote),
  'start-bisection': ({ ctx, task, stages }) => startDispute(ctx, task, stages.revealed),
}

/** Carries out the action that a rule has named. */
export function runAction(action: Action, evaluation: Evaluation): void {
  if (typeof action === 'string') ACTIONS[action](evaluation)
  else requestReferee(evaluation.ctx, evaluation.task, action.referee)
}
