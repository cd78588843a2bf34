import type { RiskTier } from '@askee/behavior'
import type { ConsentGate, WorkRequest } from '@askee/consent'
import type { NodeId } from '@askee/core'
import type { ContainmentTier } from '@askee/sandbox'
import type { WorkerComponents } from '@askee/worker'
import { createSuspendableGate } from '../consents/suspendable-gate.ts'

/** A task whose memory limit exceeds this runs in its own process, so that all of its memory is freed when it ends. */
const LARGE_TASK_BYTES = 1024 ** 3

/** Sources of risk tiers. One that is turned off is null. */
type Detectors = readonly ({ tierOf(node: NodeId): RiskTier } | null)[]

export function highestTier(detectors: Detectors, node: NodeId): RiskTier {
  return Math.max(1, ...detectors.map((detector) => detector?.tierOf(node) ?? 1)) as RiskTier
}

/**
 * Applies isolation tiers to the worker. A task's tier is that of its memory limit or of its requester's behavior, whichever is
 * higher. From tier 2 on, each task gets its own process. Tier 3 tasks are refused if the operating system has no containment.
 * @param containment returns this machine's containment tier
 */
export function applyIsolationTiers(
  gate: ConsentGate,
  detectors: Detectors,
  containment: () => ContainmentTier,
): Required<Pick<WorkerComponents, 'consents' | 'mayFollow'>> {
  const tierOf = ({ requester, memoryBytes }: Pick<WorkRequest, 'requester' | 'memoryBytes'>): number =>
    Math.max(memoryBytes > LARGE_TASK_BYTES ? 2 : 1, highestTier(detectors, requester))
  return {
    mayFollow: (work) => tierOf(work) === 1,
    consents: createSuspendableGate(gate, (work) =>
      tierOf(work) === 3 && containment() === 'process'
        ? 'its requester behaves anomalously, and this computer does not contain tasks'
        : undefined,
    ),
  }
}
