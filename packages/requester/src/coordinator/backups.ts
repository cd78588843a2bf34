/** Extra replicas for tasks whose nodes are slow (CMP-14). The slow replicas continue, and their nodes are not blamed. */

import type { Milliseconds } from '@askee/core'
import type { StepContext } from './context.ts'
import { someNodeCanTake } from './pool.ts'
import { requireQuorum } from './provisional.ts'
import { maxReplicas, requestReplicas } from './replicas.ts'
import type { LeaseRecord } from './state.ts'
import { type OpenTask, QUORUM_REPLICATION } from './task.ts'
import { updateTask } from './updates.ts'
import { countMissingReplicas, leasesByStage, startOf } from './votes.ts'
import { isRecallable } from './waiting-leases.ts'

/** A replica is late once it has taken this multiple of the usual task time, and at least `MIN_LATENESS`. */
const LATE_FACTOR = 2
const MIN_LATENESS: Milliseconds = 30_000
/** It is also late if it has had less than this share of a CPU for `MIN_STARVATION`. */
const MIN_CPU_SHARE = 0.2
const MIN_STARVATION: Milliseconds = 600_000
/** A task that is merely long looks late on every node, so its backups are limited. */
const MAX_BACKUPS = 2
/** A replica is overdue once it has taken this multiple of the task's time limit. */
const OVERDUE_FACTOR = 4

function isLate(ctx: StepContext, lease: LeaseRecord): boolean {
  if (isRecallable(ctx, lease)) return false
  const elapsed = ctx.now - startOf(lease)
  const { taskTime = Number.POSITIVE_INFINITY } = ctx.state
  if (elapsed > Math.max(MIN_LATENESS, LATE_FACTOR * taskTime)) return true
  // A node that is downloading, or too old to report progress, may well be fast.
  if (lease.progress === undefined && !lease.isWaiting) return false
  return elapsed > MIN_STARVATION && (lease.progress?.spent ?? 0) < MIN_CPU_SHARE * elapsed
}

/**
 * Adds a replica if the task cannot be decided without a late one.
 * @param takeIdleSlot claims a free slot for the task, if there is one
 */
export function backUpLateReplicas(ctx: StepContext, task: OpenTask, takeIdleSlot: () => boolean): void {
  const { config, plan, referee } = ctx.state
  const { live, committed, asked, revealed } = leasesByStage(ctx.state, task)
  if (live.length === 0 || task.dispute.kind === 'running' || referee.running?.task === task.index) return
  const quorum = task.replication.kind === 'single' ? 1 : Math.min(plan.replicas, config.f + 1)
  const unanswered = quorum - committed.length - asked.length - revealed.length
  const needed = Math.max(1, unanswered)
  const timely = live.filter((lease) => !isLate(ctx, lease)).length
  if (timely >= Math.min(needed, live.length)) return
  // With enough answers, the task only has to stop waiting for its last replica.
  if (unanswered <= 0 && !task.needsAuditor && task.replication.kind === 'released')
    updateTask(ctx, task, { replication: QUORUM_REPLICATION })
  else if (live.length < needed + MAX_BACKUPS && canAddReplica(ctx, task) && takeIdleSlot())
    addReplica(ctx, task)
}

/** Adds a replica if all are overdue. Otherwise nodes could hold a task for months with false progress reports. */
export function backUpOverdueReplicas(ctx: StepContext, task: OpenTask): void {
  const { state, now } = ctx
  const { live } = leasesByStage(state, task)
  const isOverdue = (lease: LeaseRecord): boolean =>
    (lease.progress ?? lease.recalledAt) !== undefined &&
    now - startOf(lease) > OVERDUE_FACTOR * state.config.wallTime
  if (live.length === 0 || !live.every(isOverdue) || !canAddReplica(ctx, task)) return
  if (someNodeCanTake(ctx, task, ({ inFlight, slots }) => inFlight < slots)) addReplica(ctx, task)
}

/** Whether the task has all the replicas that it wants, and one more would not make it undecidable. */
function canAddReplica(ctx: StepContext, task: OpenTask): boolean {
  return task.wanted < maxReplicas(ctx) && countMissingReplicas(ctx.state, task) <= 0
}

function addReplica(ctx: StepContext, task: OpenTask): void {
  requestReplicas(ctx, task, task.wanted + 1)
  if (task.replication.kind === 'single' || task.replication.kind === 'held') requireQuorum(ctx, task)
}
