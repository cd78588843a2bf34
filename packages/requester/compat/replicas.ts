import { typicalTurnaround } from '../src/coordinator/leases/lateness.ts'
import type { StepContext } from '../src/coordinator/state/context.ts'
import type { LeasesByStage } from '../src/coordinator/state/votes.ts'
import { startOf } from '../src/coordinator/state/votes.ts'

export * from '../src/coordinator/leases/replicas.ts'

/** @deprecated Use `backUpSlowReplica`. */
export function needsBackupReplica({ state, now }: StepContext, stages: LeasesByStage): boolean {
  const { live, committed, asked } = stages
  const { config, nextFresh } = state
  const typical = typicalTurnaround(state)
  const { stragglerFloor, stragglerFactor } = config.policy
  const isWaiting = live.length > 0 && live.length <= config.f && committed.length + asked.length === 0
  if (!isWaiting || nextFresh < config.count || typical === undefined) return false
  const timeout = Math.max(stragglerFloor, stragglerFactor * typical)
  return live.every((lease) => !lease.isWaiting && now - startOf(lease) > timeout)
}
