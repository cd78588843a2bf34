import type { Markers, Tier } from '@askee/behavior'
import type { WorkerComponents } from '@askee/compute'
import type { ConsentGate, ConsentQuestion } from '@askee/consent'
import type { ContainmentTier } from '@askee/sandbox'
import { suspendableGate } from '../consents/suspendable-gate.ts'

/** A task that may take more leaves nothing of itself to the next one, and its start is the smallest part of it. */
const LARGE = 1024 ** 3

type Work = Pick<ConsentQuestion, 'requester' | 'memoryBytes'>

/** How closely a task is held: by what its code may do here, or by how its requester behaves, whichever is higher. */
function tierOf({ requester, memoryBytes }: Work, markers: Pick<Markers, 'tierOf'> | null): Tier {
  const code = memoryBytes > LARGE ? 2 : 1
  const behavior = markers?.tierOf(requester) ?? 1
  return behavior > code ? behavior : code
}

/**
 * From tier 2 on each task has a process of its own. In tier 3 there is none where the engine is the only wall.
 * @param containment what this machine has
 */
export function isolateByTier(
  gate: ConsentGate,
  markers: Pick<Markers, 'tierOf'> | null,
  containment: () => ContainmentTier,
): Required<Pick<WorkerComponents, 'consents' | 'mayFollow'>> {
  return {
    mayFollow: (work) => tierOf(work, markers) === 1,
    consents: suspendableGate(gate, (work) =>
      tierOf(work, markers) === 3 && containment() === 'process'
        ? 'somebody else speaks with the keys of its requester, and this machine does not contain tasks'
        : undefined,
    ),
  }
}
