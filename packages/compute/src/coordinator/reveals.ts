import type { Milliseconds } from '@askee/core'
import type { StepContext } from './context.ts'
import { excludedEngine, isEngineAllowed } from './engines.ts'
import { someNodeCanTake } from './pool.ts'
import type { LeaseRecord, TaskRecord } from './state.ts'
import { countMissingReplicas, type LeasesByStage } from './votes.ts'

/**
 * A result that took more CPU time than this is revealed without waiting for the other replicas. Otherwise the volunteer's
 * machine might be switched off before the reveal. Only the requester sees the result, so no replica can copy it.
 */
const LONG_TASK: Milliseconds = 60_000

/** Requests reveals once all replicas have committed, or the time to wait for slow replicas is over. */
export function requestRevealsIfReady(
  ctx: StepContext,
  index: number,
  task: TaskRecord,
  stages: LeasesByStage,
): void {
  const { f, policy } = ctx.state.config
  const hidden = [...stages.committed, ...stages.asked]
  if (stages.committed.some(({ progress }) => (progress?.cpuTime ?? 0) >= LONG_TASK)) {
    for (const lease of stages.committed) requestReveal(ctx, lease)
    return
  }
  if (stages.committed.length === 0 || hidden.length + stages.revealed.length <= f) return
  if (task.stragglersUntil === null) {
    const slowest = Math.max(...hidden.map((lease) => lease.committedAt - lease.issued))
    task.stragglersUntil = ctx.now + Math.max(policy.stragglerFloor, policy.stragglerFactor * slowest)
    ctx.changes.add(`task/${index}`)
  }
  const waited = ctx.now >= task.stragglersUntil
  const complete =
    stages.live.length === 0 && (countMissingReplicas(ctx.state, task) <= 0 || !hasAvailableNode(ctx, task))
  if (complete || waited) for (const lease of stages.committed) requestReveal(ctx, lease)
}

/** Whether some node could be given a replica of the task as soon as it has capacity. */
export function hasAvailableNode(ctx: StepContext, task: TaskRecord): boolean {
  const barred = excludedEngine(ctx.state, task)
  return someNodeCanTake(ctx, task, (node) => isEngineAllowed(node, barred))
}

export function requestReveal(ctx: StepContext, lease: LeaseRecord): void {
  lease.stage = 'asked'
  lease.askedAt = ctx.now
  ctx.changes.add(`lease/${lease.id}`)
  ctx.effects.push({ type: 'reveal', node: lease.node, lease: lease.id })
}
