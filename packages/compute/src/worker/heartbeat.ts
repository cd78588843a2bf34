import { decode, encode, type LeaseId, type Mesh, type NodeId, type RequestOptions } from '@askee/core'
import { type Heartbeat, leasesToDropSchema } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, MAX_BATCH_ENTRIES, MAX_MESSAGE_BYTES } from '../protocol/names.ts'
import { refusalCodeOf } from '../protocol/refusal.ts'
import type { WorkerLease } from './state.ts'

const MAX_CAMPAIGNS = 64

/**
 * Builds the heartbeat for one requester. The list of leases may be truncated, and the requester treats an omitted uncommitted
 * lease as lost, so uncommitted leases come first. Committed leases are listed only so that the requester can say which results
 * it no longer needs.
 */
export function buildHeartbeat(leases: readonly Pick<WorkerLease, 'id' | 'campaign' | 'stage'>[]): Heartbeat {
  const settled = (lease: { stage: WorkerLease['stage'] }): boolean =>
    lease.stage === 'committed' || lease.stage === 'revealed'
  const ordered = [...leases.filter((lease) => !settled(lease)), ...leases.filter(settled)]
  const campaigns = [...Map.groupBy(ordered, ({ campaign }) => campaign)]
    .slice(0, MAX_CAMPAIGNS)
    .map(([campaign, own]) => ({ campaign, leases: own.slice(0, MAX_BATCH_ENTRIES).map(({ id }) => id) }))
  return { v: 1, campaigns }
}

/** Approximate upper bound on the size of a heartbeat and its response. A lease takes 34 bytes, a campaign 80. */
export function estimateHeartbeatBytes(leases: number): number {
  return 512 + 40 * Math.min(leases, MAX_CAMPAIGNS * MAX_BATCH_ENTRIES)
}

/**
 * Sends a heartbeat to one requester, and returns the leases that it no longer wants. Never rejects.
 * @param protocol `frozen` for leases whose tasks are frozen
 */
export async function sendHeartbeat(
  mesh: Mesh,
  protocol: 'heartbeat' | 'frozen',
  requester: NodeId,
  leases: readonly WorkerLease[],
  options: RequestOptions,
): Promise<readonly LeaseId[]> {
  try {
    const answer = await mesh.request(
      requester,
      COMPUTE_PROTOCOL_IDS[protocol],
      encode(buildHeartbeat(leases)),
      options,
    )
    return decode(answer, leasesToDropSchema, MAX_MESSAGE_BYTES).drop
  } catch (error) {
    // If this node is no longer registered, its leases are void. After any other failure the next heartbeat may get
    // through; if none does, the requester reassigns the leases.
    return refusalCodeOf(error) === 'compute/not-registered' ? leases.map(({ id }) => id) : []
  }
}
