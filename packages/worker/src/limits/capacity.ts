import { taskIdOf } from '@askee/compute-protocol/task-id'
import type { CampaignId, NodeId } from '@askee/core'
import { isCommitted } from '../leases/lease.ts'
import { type CapacityUsage, createEmptyUsage, type WorkerLease, type WorkerState } from '../leases/state.ts'

/** Fixed overhead in bytes of a lease and its result. */
export const LEASE_OVERHEAD_BYTES = 1024
/** The factor by which a requester may exceed its share for a campaign that is crowded out. */
const HEADROOM = 1.25

export function isUncommitted(lease: Pick<WorkerLease, 'stage'>): boolean {
  return lease.stage !== 'committed' && lease.stage !== 'revealed'
}

/** The error code if there is no capacity for another lease, otherwise null (NET-5). */
export function getCapacityErrorCode(
  state: WorkerState,
  requester: NodeId,
  campaign: CampaignId,
  task: number,
  bytes: number,
): string | null {
  if (state.live.has(taskIdOf(campaign, task))) return 'compute/duplicate'
  const { queue, held, heldBytes, share } = state.config
  const own = state.usage.get(requester) ?? createEmptyUsage()
  const fits = (usage: CapacityUsage, part: number): boolean =>
    usage.live < Math.floor(queue * part) &&
    usage.held < Math.floor(held * part) &&
    usage.bytes + bytes <= heldBytes * part
  if (!fits(state.total, 1)) return 'compute/busy'
  if (fits(own, share)) return null
  return fits(own, share * HEADROOM) && isCrowdedOut(state, requester, campaign) ? null : 'compute/busy'
}

/** Whether the campaign cannot fill the slots because the buffers of the requester's other campaigns use up its share. */
function isCrowdedOut({ live: all, limits }: WorkerState, requester: NodeId, campaign: CampaignId): boolean {
  const live = [...all.values()].filter((lease) => lease.requester === requester)
  const others = live.filter((lease) => lease.campaign !== campaign)
  return others.some(({ isBuffered }) => isBuffered) && live.length - others.length <= limits.slots
}

/** Adds a queued or committed lease. */
export function addLease(state: WorkerState, lease: WorkerLease): void {
  state.leases.set(lease.id, lease)
  const own = state.usage.get(lease.requester) ?? createEmptyUsage()
  state.usage.set(lease.requester, own)
  for (const usage of [own, state.total]) {
    if (isUncommitted(lease)) usage.live++
    usage.held++
    usage.bytes += lease.bytes
  }
  if (isUncommitted(lease)) state.live.set(taskIdOf(lease.campaign, lease.task), lease)
}

/** Frees the queue position of a lease that is about to be committed or removed. */
export function releaseUncommittedCapacity(state: WorkerState, lease: WorkerLease): void {
  if (isCommitted(lease)) return
  state.live.delete(taskIdOf(lease.campaign, lease.task))
  for (const usage of usagesOf(state, lease)) usage.live--
}

/** Updates the size of a lease once its result is known. */
export function updateLeaseSize(state: WorkerState, lease: WorkerLease, bytes: number): void {
  for (const usage of usagesOf(state, lease)) usage.bytes += bytes - lease.bytes
  lease.bytes = bytes
}

export function removeLease(state: WorkerState, lease: WorkerLease): void {
  releaseUncommittedCapacity(state, lease)
  state.leases.delete(lease.id)
  if (state.replay === lease) state.replay = null
  for (const usage of usagesOf(state, lease)) {
    usage.held--
    usage.bytes -= lease.bytes
  }
  if (state.usage.get(lease.requester)?.held === 0) state.usage.delete(lease.requester)
}

function usagesOf(state: WorkerState, lease: WorkerLease): CapacityUsage[] {
  const own = state.usage.get(lease.requester)
  return own === undefined ? [state.total] : [own, state.total]
}
