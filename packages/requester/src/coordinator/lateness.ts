/** When a replica is late, by the requester's own clock. A node's claims can make its lease late sooner, but never later. */

import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from './context.ts'
import { isReconnecting } from './outages.ts'
import type { CoordinatorState, LeaseRecord } from './state.ts'
import type { TaskRecord } from './task.ts'
import { updateCampaign } from './updates.ts'
import { type Leases, leasesOf, startOf } from './votes.ts'
import { isRecallable } from './waiting-leases.ts'

/** A replica is late once it has taken this multiple of the typical turnaround, and at least `MIN_LATENESS`. */
const LATE_FACTOR = 2
const MIN_LATENESS: Milliseconds = 30_000
/** It is also late if it has had less than this share of a CPU for `MIN_STARVATION`. */
const MIN_CPU_SHARE = 0.2
const MIN_STARVATION: Milliseconds = 600_000
/** Until a campaign has an answer to compare with, less than this share for `MIN_LATENESS` is enough. */
const MIN_EARLY_CPU_SHARE = 0.05
/** It is overdue, and late in any case, once it has taken this multiple of the task's time limit. */
const OVERDUE_FACTOR = 4
const TURNAROUND_SAMPLES = 31

/** Records how long these accepted answers took. */
export function recordTurnarounds(ctx: StepContext, answers: Leases): void {
  const { turnarounds = [], slowestRight = 0 } = ctx.state
  const times = answers.filter(({ isSettled }) => !isSettled).map(turnaroundOf)
  // The answers may have waited for the requester.
  if (times.length === 0 || (isReconnecting(ctx) && turnarounds.length > 0)) return
  updateCampaign(ctx, {
    turnarounds: [...turnarounds, ...times].slice(-TURNAROUND_SAMPLES),
    slowestRight: Math.max(slowestRight, ...times),
  })
}

/** The time from start to commitment. For a long task it is at most the CPU time, which leaves out nights and pauses. */
function turnaroundOf(lease: LeaseRecord): Milliseconds {
  const elapsed = lease.committedAt - startOf(lease)
  return Math.min(elapsed, Math.max(MIN_STARVATION, lease.progress?.cpuTime ?? elapsed))
}

const medians = new WeakMap<readonly Milliseconds[], Milliseconds>()

/** The median time of recent answers, which a minority cannot move far. Undefined until a task has been accepted. */
export function typicalTurnaround({ turnarounds, taskTime }: CoordinatorState): Milliseconds | undefined {
  if (turnarounds === undefined) return taskTime
  const median =
    medians.get(turnarounds) ??
    (turnarounds.toSorted((a, b) => a - b)[(turnarounds.length - 1) >> 1] as number)
  medians.set(turnarounds, median)
  return median
}

export function isLate(ctx: StepContext, lease: LeaseRecord): boolean {
  const { state, now } = ctx
  if (lease.isReplaced) return true
  const elapsed = now - startOf(lease)
  if (elapsed <= MIN_LATENESS || isReconnecting(ctx)) return false
  // An idle node can take over such a lease without a backup.
  if (isRecallable(ctx, lease) && !lease.isDrawn) return false
  const leases = leasesOf(state, state.tasks[lease.task] as TaskRecord)
  // A task that is merely long looks late on every node, so its backups become ever rarer.
  const backups = leases.filter(({ isReplaced }) => isReplaced).length
  const scaled = elapsed / 2 ** Math.max(0, backups - state.config.f - 1)
  if (scaled > Math.max(MIN_LATENESS, LATE_FACTOR * expectedTurnaround(state, leases))) return true
  // A node that is downloading, or too old to report progress, may well be fast.
  if (lease.progress === undefined && lease.recalledAt === undefined) return false
  const { spent = 0, since = now, at = since } = lease.progress ?? {}
  if (scaled > MIN_STARVATION) return spent < MIN_CPU_SHARE * elapsed
  // The time before the first report may have been a download, and the next report may be delayed.
  const running = Math.min(scaled, at - since)
  if (typicalTurnaround(state) !== undefined || running <= MIN_LATENESS) return false
  // If the task's other replicas took about as long, all machines are short of CPU.
  return spent < MIN_EARLY_CPU_SHARE * running && elapsed > LATE_FACTOR * (quickestAnswer(leases) ?? 0)
}

function quickestAnswer(leases: Leases): Milliseconds | undefined {
  const answers = leases.filter(({ commitment }) => commitment !== null).map(turnaroundOf)
  return answers.length === 0 ? undefined : Math.min(...answers)
}

/** The typical turnaround, or the time of the quickest answer among a task's leases if that is longer. */
function expectedTurnaround(state: CoordinatorState, leases: Leases): Milliseconds {
  const longest = (OVERDUE_FACTOR / LATE_FACTOR) * state.config.wallTime
  const quickest = quickestAnswer(leases)
  const typical = typicalTurnaround(state)
  if (quickest === undefined) return Math.min(longest, typical ?? longest)
  // Until a task has been accepted, a quick answer may be invented.
  return Math.min(longest, Math.max(typical ?? MIN_STARVATION, quickest))
}

/** Whether the lease's result is still unverified after so long that its node may be assigned new tasks again. */
export function isAnswerStale({ state, now }: StepContext, { stage, committedAt }: LeaseRecord): boolean {
  const typical = typicalTurnaround(state) ?? Number.POSITIVE_INFINITY
  return stage !== 'live' && now - committedAt > Math.max(MIN_LATENESS, LATE_FACTOR * typical)
}

/** Whether the lease is so old that it no longer keeps a task open that all other nodes failed at. */
export function isOverdue({ state: { config }, now }: StepContext, lease: LeaseRecord): boolean {
  const wait = lease.isWaiting ? config.policy.absenceGrace : config.policy.misfitGrace
  return now - startOf(lease) > OVERDUE_FACTOR * config.wallTime + wait
}

/** Whether the lease only waits its turn on a node whose running replicas are all on time. */
export function isInMovingQueue(ctx: StepContext, lease: LeaseRecord): boolean {
  return isRecallable(ctx, lease) && isQueueMoving(ctx, lease.node)
}

/** Whether the lease waits on a node whose running replicas are all late. */
export function isInStalledQueue(ctx: StepContext, { isWaiting, node }: LeaseRecord): boolean {
  const running = isWaiting ? runningOn(ctx, node) : []
  return running.length > 0 && running.every((one) => isLate(ctx, one))
}

/** Whether all of the node's unfinished replicas are late, if their time in its queue counts too. */
export function hasStalled(ctx: StepContext, node: NodeId): boolean {
  return ctx.state.leases
    .ofNode(node)
    .every((lease) => lease.stage !== 'live' || isLate(ctx, { ...lease, isDrawn: true }))
}

function isQueueMoving(ctx: StepContext, node: NodeId): boolean {
  const running = runningOn(ctx, node)
  return running.length > 0 && !running.some((one) => isLate(ctx, one))
}

function runningOn({ state }: StepContext, node: NodeId): LeaseRecord[] {
  return state.leases
    .ofNode(node)
    .filter(({ stage, isWaiting, startedAt }) => stage === 'live' && (!isWaiting || startedAt !== undefined))
}

/** Whether the node is too slow for a backup: it has a late replica outside a moving queue, or was just short of CPU. */
export function isLagging(ctx: StepContext, node: NodeId): boolean {
  const leases = ctx.state.leases.ofNode(node)
  if (typicalTurnaround(ctx.state) === undefined && leases.some((lease) => wasJustStarved(ctx, lease)))
    return true
  const late = leases.filter((lease) => lease.stage === 'live' && isLate(ctx, lease))
  return late.length > 0 && !(late.every((lease) => isRecallable(ctx, lease)) && isQueueMoving(ctx, node))
}

/** Whether the lease has only just been answered, after running on so little of a CPU that it would have counted as late. */
function wasJustStarved({ now }: StepContext, { stage, progress, committedAt }: LeaseRecord): boolean {
  if (stage === 'live' || progress === undefined) return false
  const { spent = 0, since = now, at = since } = progress
  const running = at - since
  return running > MIN_LATENESS && spent < MIN_EARLY_CPU_SHARE * running && now - committedAt < running
}
