import type { Milliseconds } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { excludedEngine, isEngineAllowed } from '../state/engines.ts'
import type { LeaseRecord } from '../state/state.ts'
import type { OpenTask } from '../state/task.ts'
import { updateLease, updateTask } from '../state/updates.ts'
import { countMissingReplicas, type LeasesByStage, longestTimeToCommit } from '../state/votes.ts'
import { someNodeCanTake } from './pool.ts'

/**
 * A result that took more CPU time than this is revealed without waiting for the other replicas. Otherwise the volunteer's
 * machine might be switched off before the reveal. Only the requester sees the result, so no replica can copy it.
 */
const LONG_TASK: Milliseconds = 60_000

/** Requests reveals once all replicas have committed or been replaced, or the time to wait for slow replicas is over. */
export function requestRevealsIfReady(ctx: StepContext, task: OpenTask, stages: LeasesByStage): void {
  const { f, policy } = ctx.state.config
  const hidden = [...stages.committed, ...stages.asked]
  if (stages.committed.some(({ progress }) => (progress?.cpuTime ?? 0) >= LONG_TASK)) {
    for (const lease of stages.committed) requestReveal(ctx, lease)
    return
  }
  if (stages.committed.length === 0 || hidden.length + stages.revealed.length <= f) return
  const wait = Math.max(policy.stragglerFloor, policy.stragglerFactor * longestTimeToCommit(hidden))
  const stragglersUntil = task.stragglersUntil ?? ctx.now + wait
  if (task.stragglersUntil === null) updateTask(ctx, task, { stragglersUntil })
  const waited = ctx.now >= stragglersUntil
  const complete =
    stages.live.every(({ isReplaced }) => isReplaced) &&
    (countMissingReplicas(ctx.state, task) <= 0 || !hasAvailableNode(ctx, task))
  if (complete || waited) for (const lease of stages.committed) requestReveal(ctx, lease)
}

/** Whether some node could be given a replica of the task as soon as it has capacity. */
export function hasAvailableNode(ctx: StepContext, task: OpenTask): boolean {
  const barred = excludedEngine(ctx.state, task)
  return someNodeCanTake(ctx, task, (node) => isEngineAllowed(node, barred))
}

export function requestReveal(ctx: StepContext, lease: LeaseRecord): void {
  updateLease(ctx, lease, { stage: 'asked', askedAt: ctx.now })
  ctx.effects.push({ type: 'reveal', node: lease.node, lease: lease.id })
}
