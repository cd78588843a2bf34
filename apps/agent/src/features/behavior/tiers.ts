import type { MarkerService, RiskTier } from '@askee/behavior'
import type { WorkerComponents } from '@askee/compute'
import type { ConsentGate, WorkRequest } from '@askee/consent'
import type { ContainmentTier } from '@askee/sandbox'
import { createSuspendableGate } from '../consents/suspendable-gate.ts'

/** A task whose memory limit exceeds this runs in its own process, so that all of its memory is freed when it ends. */
const LARGE_TASK_BYTES = 1024 ** 3

type Work = Pick<WorkRequest, 'requester' | 'memoryBytes'>

/** A task's isolation tier: the tier for its memory limit, or the behavior tier of its requester, whichever is higher. */
function isolationTier(
  { requester, memoryBytes }: Work,
  markers: Pick<MarkerService, 'tierOf'> | null,
): RiskTier {
  const code = memoryBytes > LARGE_TASK_BYTES ? 2 : 1
  const behavior = markers?.tierOf(requester) ?? 1
  return behavior > code ? behavior : code
}

/**
 * Applies isolation tiers to the worker. From tier 2 on, each task gets its own process. Tier 3 tasks are refused if
 * the operating system provides no containment.
 * @param containment returns this machine's containment tier
 */
export function applyIsolationTiers(
  gate: ConsentGate,
  markers: Pick<MarkerService, 'tierOf'> | null,
  containment: () => ContainmentTier,
): Required<Pick<WorkerComponents, 'consents' | 'mayFollow'>> {
  return {
    mayFollow: (work) => isolationTier(work, markers) === 1,
    consents: createSuspendableGate(gate, (work) =>
      isolationTier(work, markers) === 3 && containment() === 'process'
        ? 'somebody else speaks with the keys of its requester, and this machine does not contain tasks'
        : undefined,
    ),
  }
}
