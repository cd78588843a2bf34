import { digestOfConsentText, TASK_KINDS } from '@askee/consent'
import { INVITATION_LIMITS, OWN_BANDWIDTH_MBPS } from '@askee/consent/terms'
import { HOUR, MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import type { FleetAgent } from '@askee/simulator/scenarios/launcher'
import { SIMULATION_PURPOSE } from './campaigns.ts'

/** The memory that a consent must allow beyond that of a task. */
const MEMORY_OVERHEAD_MB = 256

/** Reads the terms of an opened invitation, and agrees to them unchanged. */
export async function agreeTo({ client }: FleetAgent, invitation: string): Promise<void> {
  const { text } = await client.review(invitation, {})
  await client.agree(invitation, digestOfConsentText(text))
}

/**
 * Lets workers accept a new invitation of the requester, which is all that they know of it.
 * @param needed the limits that one task needs. Pass them if they may exceed those of a default invitation
 */
export async function inviteWorkers(
  requester: FleetAgent,
  workers: readonly FleetAgent[],
  needed: Pick<ExecutionLimits, 'memoryBytes' | 'wallTime'> = { memoryBytes: 0, wallTime: 0 },
): Promise<void> {
  const { link } = await requester.client.createInvitation({
    purpose: SIMULATION_PURPOSE,
    kinds: [...TASK_KINDS],
    ramMbMax: Math.max(INVITATION_LIMITS.ramMbMax, Math.ceil(needed.memoryBytes / MIB) + MEMORY_OVERHEAD_MB),
    maxDurationHours: Math.max(INVITATION_LIMITS.maxDurationHours, Math.ceil(needed.wallTime / HOUR)),
    bandwidthMbpsMax: OWN_BANDWIDTH_MBPS,
  })
  await Promise.all(workers.map(async (worker) => agreeTo(worker, (await worker.client.join(link)).id)))
}
