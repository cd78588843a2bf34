import type { CampaignId, NodeId } from '@askee/core'
import { taskIdOf } from '../protocol/task-id.ts'
import { type CapacityUsage, createEmptyUsage, type WorkerLease, type WorkerState } from './state.ts'

/** Fixed overhead in bytes of a lease and its result. */
export const LEASE_OVERHEAD_BYTES = 1024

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
  return fits(state.total, 1) && fits(own, share) ? null : 'compute/busy'
}

export function addLeaseUsage(state: WorkerState, lease: WorkerLease): void {
  const own = state.usage.get(lease.requester) ?? createEmptyUsage()
  state.usage.set(lease.requester, own)
  for (const usage of [own, state.total]) {
    usage.live++
    usage.held++
    usage.bytes += lease.bytes
  }
  state.liveTasks.add(taskIdOf(lease.campaign, lease.task))
}

/** Frees the slot or queue position of a lease that is no longer live. */
export function releaseUncommittedCapacity(state: WorkerState, lease: WorkerLease): void {
  if (!isUncommitted(lease)) return
  if (lease.stage === 'queued') state.queued = state.queued.filter((id) => id !== lease.id)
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

function usagesOf(state: WorkerState, lease: WorkerLease): CapacityUsage[] {
  const own = state.usage.get(lease.requester)
  return own === undefined ? [state.total] : [own, state.total]
}
