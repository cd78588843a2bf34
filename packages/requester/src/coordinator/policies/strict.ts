import type { PlacingPolicy } from '../placement/assignment.ts'
import type { CoordinatorConfig } from '../state/state.ts'
import { createVotingPolicy, planReplicas } from './voting.ts'

/** Each task gets 2f+1 replicas. */
export function createStrictPolicy(config: CoordinatorConfig): PlacingPolicy {
  return createVotingPolicy(config, planReplicas(config, 2 * config.f + 1))
}
