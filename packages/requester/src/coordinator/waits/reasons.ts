import type { NodeId } from '@askee/core'
import type { OfferRefusal } from '../leases/volunteers.ts'
import type { NodeFilter } from '../state/events.ts'

/** What an open task waits for, obstacles first. `next-step` means that no rule holds it back, so it must not last. */
export const TASK_REASONS = [
  'held',
  'storage',
  'checker-rejects',
  'no-machine',
  'another-machine',
  'engine',
  'frozen',
  'paused',
  'offline',
  'other-jobs',
  'other-work',
  'referee-busy',
  'referee-queue',
  'retry',
  'confirmation',
  'referee',
  'dispute',
  'checker',
  'cpu',
  'transfer',
  'computing',
  'next-step',
] as const
export type TaskReason = (typeof TASK_REASONS)[number]

/** What a machine does for a job, or why it does nothing. The most active come last. */
export const MACHINE_REASONS = [
  'not-admitted',
  'excluded',
  'no-offer',
  'consent-too-small',
  'consent-ended',
  'consent-ending',
  'low-reputation',
  'outdated',
  'offline',
  'paused',
  'frozen',
  'no-task',
  'failed-task',
  'has-replica',
  'same-site',
  'same-engine',
  'unproven',
  'no-partner',
  'backing-off',
  'other-jobs',
  'other-work',
  'next-step',
  'transfer',
  'computing',
] as const
export type MachineReason = (typeof MACHINE_REASONS)[number]

export interface Explanation<Reason> {
  readonly reason: Reason
  /** The placement filter or decision rule that gave the reason. */
  readonly rule?: string | undefined
}

/** What holds a campaign up outside its coordinator. */
export interface Surroundings {
  readonly hasStorageProblem: boolean
  readonly turnedAway: ReadonlyMap<NodeId, OfferRefusal>
  /** The nodes that send or receive data of the campaign. */
  readonly transferring: NodeFilter
  /** The nodes that compute another job of this requester. */
  readonly inOtherJobs: NodeFilter
  /** The nodes that compute any campaign of this job. */
  readonly inThisJob: NodeFilter
  /** Whether a run that was handed to the referee has begun, or what it is queued behind. */
  refereeWaitOf(task: number): 'referee' | 'referee-queue' | 'referee-busy'
}
