/** Extra replicas for tasks whose nodes are slow (CMP-14). The slow replicas continue, and their nodes are not blamed. */

import { isLate, isLongRunning, speedOf, usualTime } from '../leases/lateness.ts'
import { settleLease } from '../leases/leases.ts'
import { fuelOf } from '../leases/progress.ts'
import { requestReplicas } from '../leases/replicas.ts'
import type { StepContext } from '../state/context.ts'
import { establishesClaim, isCredible } from '../state/credibility.ts'
import { isWithReferee } from '../state/referee-budget.ts'
import type { LeaseRecord } from '../state/state.ts'
import { type OpenTask, QUORUM_REPLICATION } from '../state/task.ts'
import { updateLease, updateTask } from '../state/updates.ts'
import { countMissingReplicas, type Leases, leasesByStage, startOf } from '../state/votes.ts'
import { requireQuorum } from '../verification/provisional.ts'

/** A long task gets a backup on an idle node that is at least this much faster than the running replica. A smaller lead repeats too much work. */
const MIN_SPEEDUP = 2
/** A node may be this much faster than its results have shown. */
const MAX_SPEED_ERROR = 1.5
/** After this multiple of the usual time, any node gets a backup, which tests the claim that the task is long. */
const TRIAL_AFTER = { unproven: 4, established: 16 }
/** A backup that is no faster ends after the usual time, or after this fraction of the replica's time if that is longer. */
const TRIAL_FRACTION = 1 / 16

/**
 * Replaces a late replica if the task cannot be decided without it, or a long one that another node would finish sooner.
 * @param takeIdleSlot claims a free slot for the task, if a node with at least this speed has one
 */
export function backUpSlowReplica(
  ctx: StepContext,
  task: OpenTask,
  takeIdleSlot: (minSpeed: number) => boolean,
): void {
  const { config, plan } = ctx.state
  if (task.dispute.kind === 'running' || isWithReferee(ctx.state, task.index)) return
  const { live, committed, asked, revealed } = leasesByStage(ctx.state, task)
  const running = live.filter(({ isReplaced }) => !isReplaced)
  const late = running.filter((lease) => isLate(ctx, lease))
  const quorum = task.replication.kind === 'single' ? 1 : Math.min(plan.replicas, config.f + 1)
  const unanswered = quorum - committed.length - asked.length - revealed.length
  const isStalled = late.length > 0 && running.length - late.length < Math.max(1, unanswered)
  // With enough answers, the task only has to stop waiting for its last replica.
  if (isStalled && unanswered <= 0 && !task.needsAuditor && task.replication.kind === 'released') {
    updateTask(ctx, task, { replication: QUORUM_REPLICATION })
    return
  }
  const [slow, minSpeed = 0] = isStalled ? [late[0]] : chooseLongReplica(ctx, task, running)
  if (slow === undefined || countMissingReplicas(ctx.state, task) > 0 || !takeIdleSlot(minSpeed)) return
  replace(ctx, task, slow)
}

/** Replaces a replica whose result arrives too slowly. Its upload continues, and counts if it ends first. */
export function backUpSlowUpload(ctx: StepContext, task: OpenTask, lease: LeaseRecord): void {
  if (!lease.isReplaced) replace(ctx, task, lease)
}

function replace(ctx: StepContext, task: OpenTask, slow: LeaseRecord): void {
  updateLease(ctx, slow, { isReplaced: true })
  if (task.replication.kind === 'single' || task.replication.kind === 'held') requireQuorum(ctx, task)
  requestReplicas(ctx, task, 0)
}

/** Returns a long task's slowest replica if it is due for a backup, and the speed that the backup needs. */
function chooseLongReplica(ctx: StepContext, task: OpenTask, running: Leases): [LeaseRecord?, number?] {
  const long = running.filter((lease) => isLongRunning(ctx, lease))
  const [slowest] = long
    .filter(({ isAuditor }) => !isAuditor)
    .sort((a, b) => (speedOf(a) ?? 0) - (speedOf(b) ?? 0))
  if (slowest === undefined) return []
  // Each earlier backup delays the next, which limits their cost.
  const delay = 2 ** (task.replicas - task.wanted)
  const age = (ctx.now - startOf(slowest)) / usualTime(ctx.state) / delay
  const isEstablished = establishesClaim(
    ctx.state,
    long.map(({ node }) => node),
  )
  if (age > delay * TRIAL_AFTER[isEstablished ? 'established' : 'unproven']) return [slowest]
  return age > 1 ? [slowest, MIN_SPEEDUP * (speedOf(slowest) ?? 0)] : []
}

/** Whether a replica that has a backup would not be late without it. */
function isOnTime(ctx: StepContext, { isReplaced: _, ...lease }: LeaseRecord): boolean {
  return lease.progress !== undefined && !isLate(ctx, lease)
}

/** Cancels the loser of a race on a long task: a replica that its backup has overtaken, or a backup that is no faster. */
export function endBackupRace(ctx: StepContext, task: OpenTask): void {
  const { state, now } = ctx
  const { live } = leasesByStage(state, task)
  const replaced = live.find((lease) => lease.isReplaced && !lease.isAuditor && isOnTime(ctx, lease))
  const backup =
    replaced &&
    live.findLast((lease) => !lease.isReplaced && !lease.isAuditor && lease.issued > replaced.issued)
  if (replaced === undefined || backup?.progress === undefined) return
  const isFaster = (speedOf(backup) ?? 0) > Math.sqrt(MIN_SPEEDUP) * (speedOf(replaced) ?? 0)
  const trial = Math.max(usualTime(state), TRIAL_FRACTION * (now - startOf(replaced)))
  if (fuelOf(backup) > fuelOf(replaced)) {
    // Progress is only a claim, so the node must also be known to be fast enough.
    const node = state.nodes[backup.node]
    const reach =
      MAX_SPEED_ERROR * (node?.speed ?? 0) * (now - backup.issued) +
      Number(task.checkpoints.agreed?.fuel ?? 0)
    if (isCredible(node) && reach > fuelOf(replaced)) settleLease(ctx, replaced, 'cancelled')
  } else if (!isFaster && now - startOf(backup) > trial) {
    settleLease(ctx, backup, 'cancelled')
    updateLease(ctx, replaced, { isReplaced: undefined })
  }
}
