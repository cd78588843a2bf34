import type { MarkerService } from '@askee/behavior'
import type { WorkerComponents } from '@askee/compute'
import type { ConsentGate, WorkRequest } from '@askee/consent'
import type { ContainmentTier } from '@askee/sandbox'
import { createSuspendableGate } from '../consents/suspendable-gate.ts'

/** A task whose memory limit exceeds this runs in its own process, so that all of its memory is freed when it ends. */
const LARGE_TASK_BYTES = 1024 ** 3

/**
 * Applies isolation tiers to the worker. A task's tier is that of its memory limit or of its requester's behavior, whichever is
 * higher. From tier 2 on, each task gets its own process. Tier 3 tasks are refused if the operating system has no containment.
 * @param containment returns this machine's containment tier
 */
export function applyIsolationTiers(
  gate: ConsentGate,
  markers: Pick<MarkerService, 'tierOf'> | null,
  containment: () => ContainmentTier,
): Required<Pick<WorkerComponents, 'consents' | 'mayFollow'>> {
  const tierOf = ({ requester, memoryBytes }: Pick<WorkRequest, 'requester' | 'memoryBytes'>): number =>
    Math.max(memoryBytes > LARGE_TASK_BYTES ? 2 : 1, markers?.tierOf(requester) ?? 1)
  return {
    mayFollow: (work) => tierOf(work) === 1,
    consents: createSuspendableGate(gate, (work) =>
      tierOf(work) === 3 && containment() === 'process'
        ? 'somebody else speaks with the keys of its requester, and this machine does not contain tasks'
        : undefined,
    ),
  }
}
