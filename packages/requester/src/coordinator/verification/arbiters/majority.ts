import { maxReplicas, replicaCountForQuorum, requestReplicas } from '../../leases/replicas.ts'
import { requestReveal, requestRevealsIfReady } from '../../leases/reveals.ts'
import type { Arbiter, StepContext } from '../../state/context.ts'
import {
  describeConflictingQuorums,
  describeMissingEngine,
  findSoleQuorumEngine,
  meetsEnginePolicy,
} from '../../state/engines.ts'
import type { OpenTask } from '../../state/task.ts'
import { groupVotes, type LeasesByStage, leasesByStage } from '../../state/votes.ts'
import { acceptResult, markUndecidable, settleAcceptedTask } from '../decision.ts'
import { awaitOrStartDispute, discardRefutedVotes } from '../disputes.ts'

/** Decides by f+1 equal votes. */
export const MAJORITY_ARBITER: Arbiter = {
  runsTasks: false,
  decide: evaluateVotes,
  settle: settleAcceptedTask,
}

/**
 * A result is accepted only if all of these hold:
 * - f+1 nodes committed to the result and then revealed it;
 * - these nodes used as many different engines as the campaign requires;
 * - no other result could still get f+1 votes.
 *
 * If at most f voters are faulty, one of the f+1 nodes is honest, so the result is correct.
 */
function evaluateVotes(ctx: StepContext, task: OpenTask): void {
  const { config } = ctx.state
  discardRefutedVotes(ctx, task)
  const stages = leasesByStage(ctx.state, task)
  const [leading = [], second = []] = groupVotes(stages.revealed)
  if (leading.length > config.f) {
    // Two groups of f+1 need 2f+2 votes; with fewer, no unrevealed vote can contradict the leading group.
    const hidden = stages.committed.length + stages.asked.filter(({ isReplaced }) => !isReplaced).length
    if (hidden > 0 && hidden + stages.revealed.length > 2 * config.f + 1) {
      for (const lease of stages.committed) requestReveal(ctx, lease)
      return
    }
    if (second.length > config.f) {
      markUndecidable(ctx, task, describeConflictingQuorums(leading, second))
      return
    }
    if (meetsEnginePolicy(config, leading)) {
      acceptResult(ctx, task, leading)
      return
    }
  }
  if (!awaitOrStartDispute(ctx, task, stages)) seekQuorum(ctx, task, stages)
}

/** Adds replicas and requests reveals until f+1 votes are equal, or gives up. */
export function seekQuorum(ctx: StepContext, task: OpenTask, stages: LeasesByStage): void {
  const { config } = ctx.state
  // Until its last replica is released, a task has no quorum by design.
  const wanted = task.replication.kind === 'held' ? 0 : replicaCountForQuorum(ctx, task, stages)
  requestReplicas(ctx, task, wanted)
  if (task.wanted <= maxReplicas(ctx)) {
    requestRevealsIfReady(ctx, task, leasesByStage(ctx.state, task))
    return
  }
  const alone = findSoleQuorumEngine(config, stages.revealed)
  const count = stages.revealed.length
  const reason =
    alone === null
      ? `no ${config.f + 1} equal results among ${count} replicas`
      : `${describeMissingEngine(alone)} that agrees: none did among ${count} replicas`
  markUndecidable(ctx, task, reason)
}
