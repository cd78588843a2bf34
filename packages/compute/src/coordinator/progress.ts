import type { Milliseconds } from '@askee/core'
import type { Context } from './context.ts'
import type { CoordinatorEvent } from './events.ts'
import { leaseOf, settleLease } from './leases.ts'
import type { CoordinatorState, LeaseRecord, TaskRecord } from './state.ts'
import { leasesByStage, missingReplicas } from './votes.ts'

/** The smallest CPU share of a consent is 1 %, so CPU time takes at most this multiple on the clock. */
const MAX_THROTTLING = 100
/** A replacement with more CPU time than this is not cancelled in favor of a returning node. */
const MAX_DISCARDED_TIME: Milliseconds = 600_000

/**
 * Records a replica's progress, which renews its lease and the campaign. Renewals end at twice the task's time limit, which leaves
 * room for work that is repeated after a crash.
 */
export function recordProgress(ctx: Context, event: CoordinatorEvent & { type: 'advanced' }): void {
  const lease = leaseOf(ctx, event.lease, event.node)
  if (lease?.stage !== 'live') return
  const { cpuTime, fuel } = event
  const { wallTime } = ctx.state.config
  // The first report may include the time of the checkpoint that the replica resumed from.
  const gained = Math.min(wallTime, Math.max(0, cpuTime - (lease.progress?.cpuTime ?? 0)))
  const spent = (lease.progress?.spent ?? 0) + gained
  lease.progress = { cpuTime, fuel, spent }
  ctx.changes.add(`lease/${lease.id}`)
  if (gained === 0 || spent > 2 * wallTime) return
  ctx.effects.push({ type: 'renew', lease: lease.id, by: gained * MAX_THROTTLING })
  renewCampaign(ctx)
}

/** Restarts the deadline of a campaign that expires only when it stalls. */
export function renewCampaign({ state, now, changes }: Context): void {
  if (state.config.stallTimeout === undefined) return
  state.advancedAt = now
  changes.add('campaign')
}

export function isExpired({ state: { config, advancedAt }, now }: Context): boolean {
  if (now >= config.deadline) return true
  return config.stallTimeout !== undefined && now >= (advancedAt ?? now) + config.stallTimeout
}

/** Records a downloaded checkpoint. Absent replicas that are behind it are cancelled: resuming from it is quicker. */
export function recordCheckpoint(
  ctx: Context,
  event: CoordinatorEvent & { type: 'checkpoint-stored' },
): void {
  const task = ctx.state.tasks[event.task]
  if (task?.outcome !== null) return
  task.agreedCheckpoint = event.checkpoint
  ctx.changes.add(`task/${event.task}`)
  for (const lease of leasesByStage(ctx.state, task).away) {
    const isBehind = lease.progress !== undefined && fuelOf(lease) < BigInt(event.checkpoint.fuel)
    if (lease.stage === 'live' && isBehind) settleLease(ctx, lease, 'cancelled')
  }
}

/**
 * Cancels the least advanced replicas of a long task that has more than it needs, after an absent one has returned.
 * The returning node's progress is unverified, so it displaces only replicas that have done little.
 */
export function cancelSurplus(ctx: Context, task: TaskRecord, returned: LeaseRecord): void {
  const { state } = ctx
  const { live, away } = leasesByStage(state, task)
  const surplus = -missingReplicas(state, task) - away.filter(({ awaitedUntil }) => awaitedUntil).length
  if (surplus <= 0 || live.every(({ progress }) => progress === undefined)) return
  // An older node reports no progress and may be nearly done.
  if (!live.every(({ node }) => state.nodes[node]?.features?.includes('long-tasks'))) return
  const slowestFirst = live.toSorted((a, b) => Number(fuelOf(a) - fuelOf(b)) || b.issued - a.issued)
  for (const lease of slowestFirst.slice(0, surplus)) {
    if (lease === returned || (lease.progress?.spent ?? 0) <= MAX_DISCARDED_TIME)
      settleLease(ctx, lease, 'cancelled')
  }
}

/** The state of a task's most advanced replica, or of its checkpoint; undefined before the first report. */
export function progressOf(
  state: CoordinatorState,
  task: TaskRecord,
): { cpuTime: Milliseconds; fuel: string; running: number } | undefined {
  if (task.outcome !== null) return undefined
  const reports = [...task.leases.map((id) => state.leases.get(id)?.progress), task.agreedCheckpoint]
  const [best] = reports.filter((report) => report !== undefined).sort((a, b) => b.cpuTime - a.cpuTime)
  return best && { cpuTime: best.cpuTime, fuel: best.fuel, running: leasesByStage(state, task).live.length }
}

function fuelOf({ progress }: LeaseRecord): bigint {
  return BigInt(progress?.fuel ?? 0)
}
