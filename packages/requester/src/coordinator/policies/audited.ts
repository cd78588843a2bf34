import type { PlacingPolicy } from '../placement/assignment.ts'
import type { CoordinatorConfig } from '../state/state.ts'
import { createVotingPolicy, planReplicas } from './voting.ts'

export const AUDIT_RATE = 0.05

/** Each task gets f+1 replicas, and volunteers audit a random sample of the results. */
export function createAuditedPolicy(config: CoordinatorConfig): PlacingPolicy {
  const plan = {
    ...planReplicas(config, config.f + 1),
    auditRate: AUDIT_RATE,
    awaitsStragglers: false,
    trustsOwnNodes: true,
  }
  return createVotingPolicy(config, plan)
}
