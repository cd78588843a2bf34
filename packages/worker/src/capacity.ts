import { taskIdOf } from '@askee/compute-protocol/task-id'
import type { CampaignId, NodeId } from '@askee/core'
import { type CapacityUsage, createEmptyUsage, type WorkerLease, type WorkerState } from './state.ts'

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
  if (state.liveTasks.has(taskIdOf(campaign, task))) return 'compute/duplicate'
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
function isCrowdedOut({ leases, config }: WorkerState, requester: NodeId, campaign: CampaignId): boolean {
  const live = [...leases.values()].filter((lease) => lease.requester === requester && isUncommitted(lease))
  const others = live.filter((lease) => lease.campaign !== campaign)
  return others.some(({ isBuffered }) => isBuffered) && live.length - others.length <= config.slots
}

/** Adds a queued or committed lease. */
export function addLease(state: WorkerState, lease: WorkerLease): void {
  state.leases.set(lease.id, lease)
  if (lease.stage === 'queued') state.queued.push(lease.id)
  const own = state.usage.get(lease.requester) ?? createEmptyUsage()
  state.usage.set(lease.requester, own)
  for (const usage of [own, state.total]) {
    if (isUncommitted(lease)) usage.live++
    usage.held++
    usage.bytes += lease.bytes
  }
  if (isUncommitted(lease)) state.liveTasks.add(taskIdOf(lease.campaign, lease.task))
}

/** Frees the slot or queue position of a lease that is no longer live. */
export function releaseUncommittedCapacity(state: WorkerState, lease: WorkerLease): void {
  if (!isUncommitted(lease)) return
  if (lease.stage === 'queued') state.queued = state.queued.filter((id) => id !== lease.id)
  state.active.delete(lease)
  state.liveTasks.delete(taskIdOf(lease.campaign, lease.task))
  for (const usage of usagesOf(state, lease)) {
    usage.live--
    if (lease.stage !== 'queued') usage.busy--
  }
}

/** Updates the size of a lease once its result is known. */
export function updateLeaseSize(state: WorkerState, lease: WorkerLease, bytes: number): void {
  for (const usage of usagesOf(state, lease)) usage.bytes += bytes - lease.bytes
  lease.bytes = bytes
}

export function removeLease(state: WorkerState, lease: WorkerLease): void {
  releaseUncommittedCapacity(state, lease)
  state.leases.delete(lease.id)
  for (const usage of usagesOf(state, lease)) {
    usage.held--
    usage.bytes -= lease.bytes
  }
  if (state.usage.get(lease.requester)?.held === 0) state.usage.delete(lease.requester)
}

export function usagesOf(state: WorkerState, lease: WorkerLease): CapacityUsage[] {
  const own = state.usage.get(lease.requester)
  return own === undefined ? [state.total] : [own, state.total]
}
