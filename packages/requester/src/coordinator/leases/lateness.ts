/** When a replica is late (CMP-14). Time is measured by the requester's own clock. */

import type { Milliseconds, NodeId } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import { isCredible } from '../state/credibility.ts'
import type { CoordinatorState, LeaseRecord } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { MIN_LATENESS, MIN_STARVATION } from '../state/timing.ts'
import { updateCampaign, updateNode } from '../state/updates.ts'
import { type Leases, leasesOf, startOf } from '../state/votes.ts'
import { isReconnecting } from './outages.ts'
import { isRecallable } from './waiting-leases.ts'

/** A replica is late once it has taken this multiple of the expected time. */
const LATE_FACTOR = 2
/** It is also late if it has had less than this share of a CPU for `MIN_STARVATION`. */
const MIN_CPU_SHARE = 0.2
/** Until a campaign has an answer to compare with, less than this share for `MIN_LATENESS` is enough. */
const MIN_EARLY_CPU_SHARE = 0.05
/** It is overdue, and late in any case, once it has taken this multiple of the task's time limit. */
const OVERDUE_FACTOR = 4
/** The expected time is the median duration of this many accepted answers, the most recent ones. */
const TURNAROUND_SAMPLES = 31

/** Records how long these accepted answers took, and how fast their nodes are. */
export function recordTurnarounds(ctx: StepContext, answers: Leases): void {
  const { turnarounds = [], nodes } = ctx.state
  const fresh = answers.filter(({ isSettled }) => !isSettled)
  // The answers may have waited for the requester.
  if (fresh.length === 0 || (isReconnecting(ctx) && turnarounds.length > 0)) return
  updateCampaign(ctx, {
    turnarounds: [...turnarounds, ...fresh.map(turnaroundOf)].slice(-TURNAROUND_SAMPLES),
  })
  for (const lease of fresh) {
    const node = nodes[lease.node]
    if (node === undefined || lease.isResumed) continue
    // The lease may have waited, so this is a lower bound. Unlike a report of progress, it cannot be forged.
    const speed = Math.round(Number(lease.vote?.fuel) / Math.max(1, lease.committedAt - lease.issued))
    if (speed > (node.speed ?? 0)) updateNode(ctx, node, { speed })
  }
}

/** The fuel per millisecond that a replica has reported. */
export function speedOf(lease: LeaseRecord): number | undefined {
  const { fuel = '0', cpuTime = 0, spent = 0, at = 0 } = lease.progress ?? {}
  const elapsed = at - startOf(lease)
  return cpuTime > 0 && elapsed > 0 ? (Number(fuel) / cpuTime) * Math.min(1, spent / elapsed) : undefined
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

/** The time within which most of the campaign's tasks end. It is infinite until one has been accepted. */
export function usualTime(state: CoordinatorState): Milliseconds {
  return Math.max(MIN_LATENESS, LATE_FACTOR * (typicalTurnaround(state) ?? Number.POSITIVE_INFINITY))
}

/** Whether the replica advances on a normal share of a CPU, and no answer shows that its task is shorter. */
export function isLongRunning({ state, now }: StepContext, lease: LeaseRecord): boolean {
  const { spent = 0, cpuTime = 0 } = lease.progress ?? {}
  if (lease.away || spent < MIN_CPU_SHARE * (now - startOf(lease)) || cpuTime > state.config.wallTime)
    return false
  const task = state.tasks[lease.task]
  return task?.status === 'open' && leasesOf(state, task).every(({ stage }) => stage === 'live')
}

export function isLate(ctx: StepContext, lease: LeaseRecord): boolean {
  const { state, now } = ctx
  if (lease.isReplaced) return true
  const elapsed = now - startOf(lease)
  if (elapsed <= MIN_LATENESS || isReconnecting(ctx, lease) || isLongRunning(ctx, lease)) return false
  // An idle node can take over such a lease without a backup.
  if (isRecallable(ctx, lease) && !lease.isDrawn) return false
  const leases = leasesOf(state, state.tasks[lease.task] as TaskRecord)
  // If all machines are slow, every replica is late, so backups become ever rarer.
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
export function isAnswerStale(
  { state, now }: StepContext,
  { stage, committedAt, node }: LeaseRecord,
): boolean {
  const record = state.nodes[node]
  // A fast node with a record must not stand idle until its slow partners have caught up.
  const isCredibleAndIdle = record?.inFlight === 0 && isCredible(record)
  const wait = isCredibleAndIdle || typicalTurnaround(state) === undefined ? MIN_LATENESS : usualTime(state)
  return stage !== 'live' && now - committedAt > wait
}

/** Whether the lease is so old that it no longer keeps a task open that all other nodes failed at. */
export function isOverdue({ state, now }: StepContext, lease: LeaseRecord): boolean {
  const { config, nodes, leases } = state
  // A present node that has started none of this campaign's leases is stuck, or busy with other work of unknown length.
  const willStart =
    !nodes[lease.node]?.present || leases.ofNode(lease.node).some(({ isWaiting }) => !isWaiting)
  const wait = lease.isWaiting && willStart ? config.policy.absenceGrace : config.policy.misfitGrace
  return now - startOf(lease) > OVERDUE_FACTOR * config.wallTime + wait
}

/** Whether the node is too slow for more work. A late lease that only waits behind timely ones does not count. */
export function isLagging(ctx: StepContext, node: NodeId): boolean {
  const leases = ctx.state.leases.ofNode(node)
  if (typicalTurnaround(ctx.state) === undefined && leases.some((lease) => wasJustStarved(ctx, lease)))
    return true
  if (leases.some(({ stage, isReplaced }) => stage === 'asked' && isReplaced)) return true
  const live = leases.filter(({ stage }) => stage === 'live')
  const running = live.filter((lease) => !isRecallable(ctx, lease))
  return (running.length > 0 ? running : live).some((lease) => isLate(ctx, lease))
}

/** Whether the lease has only just been answered, after running on so little of a CPU that it would have counted as late. */
function wasJustStarved({ now }: StepContext, { stage, progress, committedAt }: LeaseRecord): boolean {
  if (stage === 'live' || progress === undefined) return false
  const { spent = 0, since = now, at = since } = progress
  const running = at - since
  return running > MIN_LATENESS && spent < MIN_EARLY_CPU_SHARE * running && now - committedAt < running
}
