/** Lowers the verification of a running campaign, so that the answers that wait for further votes count. */

import { applyLoweredVerification, initialReplicas } from './records.ts'
import type { StepContext } from './state/context.ts'
import type { CoordinatorConfig } from './state/state.ts'
import { updateCampaign, updateTask } from './state/updates.ts'
import { evaluateTask } from './verification/decision.ts'

/** A setting that is not below the present one is ignored. */
export function lowerVerification(
  ctx: StepContext,
  wanted: Partial<Pick<CoordinatorConfig, 'f' | 'engines'>>,
): void {
  const { state } = ctx
  const { f, engines = 'any' } = state.config
  const lowered = { f: Math.min(f, wanted.f ?? f), engines: wanted.engines === 'any' ? 'any' : engines }
  if (lowered.f === f && lowered.engines === engines) return
  updateCampaign(ctx, { lowered })
  const next = { ...ctx, verification: applyLoweredVerification(state) }
  const replicas = initialReplicas(state)
  for (const task of state.tasks) {
    if (task.status === 'open' && task.replication.kind !== 'single')
      updateTask(next, task, { wanted: replicas, replication: { kind: 'quorum' }, stuckSince: null })
  }
  // This requests again the replicas that an audit or a dispute needs.
  for (const index of Object.keys(state.active)) evaluateTask(next, Number(index))
}
