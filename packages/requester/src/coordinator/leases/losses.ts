import type { Milliseconds } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { updateCampaign } from '../state/updates.ts'

const NO_LOSSES = { replicas: 0, cpuTime: 0, checkpoints: 0 }

/** Counts CPU time that must be spent again. The figure comes from a node, and is only displayed. */
export function recordLostWork(ctx: StepContext, cpuTime: Milliseconds): void {
  if (cpuTime <= 0) return
  const { losses = NO_LOSSES, config } = ctx.state
  const total = losses.cpuTime + Math.min(config.wallTime, cpuTime)
  updateCampaign(ctx, { losses: { ...losses, replicas: losses.replicas + 1, cpuTime: total } })
}

export function recordFailedCheckpoint(ctx: StepContext, code: string): void {
  const { losses = NO_LOSSES } = ctx.state
  updateCampaign(ctx, { losses: { ...losses, checkpoints: losses.checkpoints + 1, checkpointCode: code } })
}
