import { type NodeId, sha256, type Timestamp } from '@askee/core'
import type { StepContext } from '../state/context.ts'
import type { CoordinatorState, LeaseRecord, ResultSortKey } from '../state/state.ts'
import { type OpenTask, QUORUM_REPLICATION, soleLeaseOf, type TaskRecord } from '../state/task.ts'
import { putEntry, updateNode, updateTask, updateTaskPart } from '../state/updates.ts'
import type { Leases } from '../state/votes.ts'
import { acceptResult } from './decision.ts'
import { drawExtraAudit } from './notices.ts'

/**
 * One in this many results of a trusted node is spot-checked. So a node that cheats occasionally gets, on average, fewer than
 * this many wrong results accepted before it is caught.
 */
export const SPOT_CHECK_RATE_DENOMINATOR = 32

/**
 * With a referee, each of these ranges of a node's unreplicated results has a spot check, at the latest at a secret position.
 * Independent draws alone would miss all of the first 18 results of one node in ten.
 */
const EARLY_CHECKS = [
  { first: 1, length: 4 },
  { first: 5, length: 12 },
] as const

/**
 * The longest interval between two spot checks of a node, counted in results. A node that returns this many wrong results in a
 * row is therefore caught before any of them is accepted.
 */
const MAX_SPOT_CHECK_INTERVAL = 10

/**
 * How many of a node's later results must be confirmed by other nodes before its unreplicated result is accepted. Requiring
 * several confirmations catches a node that alternates correct and wrong results.
 */
export const REQUIRED_CONFIRMATIONS = 4

/** The only lease of an unreplicated task, or undefined. */
function unreplicatedLease(state: CoordinatorState, task: TaskRecord): LeaseRecord | undefined {
  const id = soleLeaseOf(task)
  return id === null ? undefined : state.leases.get(id)
}

/** Whether the task is undecided and has a revealed result from a single node. */
export function isProvisional(state: CoordinatorState, task: TaskRecord): boolean {
  return task.status === 'open' && unreplicatedLease(state, task)?.stage === 'revealed'
}

/** The leases of unreplicated tasks, whether or not they have a result yet. */
export function unreplicatedLeases({ leases, tasks }: CoordinatorState): LeaseRecord[] {
  const singles: LeaseRecord[] = []
  for (const lease of leases.values()) if (soleLeaseOf(tasks[lease.task]) === lease.id) singles.push(lease)
  return singles
}

/**
 * Decides the next step for an unreplicated task. A node cannot predict a spot check before it commits. Returns:
 * - the lease, if its result should be revealed now
 * - `wait`, if there is nothing to do yet
 * - `vote`, if the task now needs f+1 nodes: it was chosen for a spot check, lost its node or has a second replica
 */
export function nextUnreplicatedResultAction(
  ctx: StepContext,
  task: OpenTask,
  secret: string,
): LeaseRecord | 'wait' | 'vote' {
  const lease = unreplicatedLease(ctx.state, task)
  const isLost = lease === undefined || (lease.away === true && !isAwaited(ctx, lease))
  if (isLost || isAnsweredByOthers(ctx.state, task)) {
    requireQuorum(ctx, task)
    return 'vote'
  }
  if (lease.stage !== 'committed') return 'wait'
  const isDrawn = drawSpotCheck(ctx, secret, lease)
  if (isDrawn || answersSinceCheck(ctx.state, lease) >= MAX_SPOT_CHECK_INTERVAL - 1)
    updateTaskPart(ctx, task, 'review', { isSpotChecked: true })
  else if (!drawExtraAudit(ctx, [lease])) return lease
  requireQuorum(ctx, task)
  return 'vote'
}

/**
 * Whether an unreplicated task keeps waiting for its unreachable node. The task waits only while other tasks are unassigned,
 * and no longer than its time limit, unless the node has a buffer.
 * It never waits for a node that has committed, which may be a cheater avoiding a check.
 */
function isAwaited(
  { state, now }: StepContext,
  { stage, issued, replaceableAt, awaitedUntil }: LeaseRecord,
): boolean {
  const { config, nextFresh } = state
  if (replaceableAt !== undefined) return stage === 'live' && awaitedUntil !== undefined
  return stage === 'live' && nextFresh < config.count && now - issued < config.wallTime
}

/** Requires f+1 equal results for the task. Its existing replica may be one of them. */
export function requireQuorum(ctx: StepContext, task: OpenTask): void {
  const wanted = Math.max(task.wanted, ctx.state.config.f + 1)
  updateTask(ctx, task, { replication: QUORUM_REPLICATION, wanted })
}

export function acceptUnreplicatedResults(ctx: StepContext, leases: Leases): void {
  for (const lease of leases) {
    const task = ctx.state.tasks[lease.task]
    if (task?.status === 'open' && isProvisional(ctx.state, task)) acceptResult(ctx, task, [lease])
  }
}

function isAnsweredByOthers(state: CoordinatorState, task: TaskRecord): boolean {
  return task.leases.some((id) => id !== soleLeaseOf(task) && state.leases.get(id)?.away === undefined)
}

/**
 * Counts another unreplicated result of the lease's node, and draws whether it is spot-checked.
 *
 * In a campaign with a referee, checks start frequent and become rarer. Colluding nodes may have earned trust by being honest only
 * on tasks that they knew were replicated, so their first unreplicated results need more checks.
 */
function drawSpotCheck(ctx: StepContext, secret: string, lease: LeaseRecord): boolean {
  const draw = (subject: string): number => sha256(`${secret}/${subject}`).readUInt32LE(0)
  const chance = draw(`${lease.id}/${lease.commitment?.hash}`)
  const node = ctx.state.nodes[lease.node]
  if (!ctx.verification.arbiter.runsTasks || node === undefined)
    return chance % SPOT_CHECK_RATE_DENOMINATOR === 0
  const { lastCheckedSingle = 0 } = node
  const singles = (node.singles ?? 0) + 1
  const isDue = EARLY_CHECKS.some(
    ({ first, length }) =>
      lastCheckedSingle < first && singles === first + (draw(`${node.id}/${first}`) % length),
  )
  const isDrawn = isDue || chance % Math.min(SPOT_CHECK_RATE_DENOMINATOR, singles + 2) === 0
  updateNode(ctx, node, { singles })
  if (isDrawn && singles > lastCheckedSingle) updateNode(ctx, node, { lastCheckedSingle: singles })
  return isDrawn
}

/** Counts the unreplicated results that the lease's node has returned since its last replicated result. */
function answersSinceCheck({ leases, tasks, confirmed }: CoordinatorState, lease: LeaseRecord): number {
  const alone: LeaseRecord[] = []
  let checked: ResultSortKey | undefined = confirmed[lease.node]?.at(-1)
  for (const other of leases.ofNode(lease.node)) {
    if (other.stage === 'live' || other === lease) continue
    if (soleLeaseOf(tasks[other.task]) === other.id) alone.push(other)
    else if (checked === undefined || isEarlierResult(checked, other)) checked = other
  }
  return alone.filter((other) => checked === undefined || isEarlierResult(checked, other)).length
}

/**
 * Whether the node committed to the result `one` before the result `other`. Results from the same batch of commitments are
 * ordered by assignment time, so that a spot check of the last one can confirm the others.
 */
export function isEarlierResult(one: ResultSortKey, other: ResultSortKey): boolean {
  return orderOf(one, other) < 0
}

function orderOf(one: ResultSortKey, other: ResultSortKey): number {
  return one.committedAt - other.committedAt || one.issued - other.issued || one.task - other.task
}

/** Records that other nodes confirmed this lease's result. */
export function recordConfirmation(ctx: StepContext, lease: LeaseRecord): void {
  const { node, committedAt, issued, task } = lease
  const known = [...(ctx.state.confirmed[node] ?? []), { committedAt, issued, task }]
  putEntry(ctx, 'confirmed', node, known.sort(orderOf).slice(-REQUIRED_CONFIRMATIONS))
}

/** Whether at least `times` later results of the lease's node have been confirmed. */
export function hasLaterConfirmations(state: CoordinatorState, lease: LeaseRecord, times = 1): boolean {
  const later = state.confirmed[lease.node]?.at(-times)
  return later !== undefined && isEarlierResult(lease, later)
}

/**
 * Returns the unreplicated leases that have a confirmation: other nodes agreed with a later result of the same node. Leases of
 * accused nodes are left out.
 */
export function findConfirmedUnreplicatedLeases(state: CoordinatorState): LeaseRecord[] {
  return unreplicatedLeases(state).filter(
    (lease) =>
      lease.stage === 'revealed' &&
      hasLaterConfirmations(state, lease) &&
      state.nodes[lease.node]?.accused === false,
  )
}

/**
 * Returns the unreplicated results to accept early, with one confirmation instead of `REQUIRED_CONFIRMATIONS`:
 * - all of them, when no other task is undecided
 * - those of idle nodes, when the campaign's last tasks are slow
 * - the oldest, when the `provisional` limit is nearly reached
 * @param length the current number of unreplicated tasks
 * @param allowed the `provisional` limit
 */
export function selectLeasesToAcceptEarly(
  { state, now }: StepContext,
  length: number,
  allowed: number,
): LeaseRecord[] {
  const { config, nextFresh, open } = state
  const isEnding = nextFresh === config.count
  // Fast path: this runs on every assignment.
  if (!isEnding && length <= 0.9 * allowed) return []
  const confirmed = findConfirmedUnreplicatedLeases(state)
  if (confirmed.length === open) return confirmed
  const last = isEnding ? lastUnreplicated(state, now) : []
  const waiting = last.filter(({ committedAt }) => now - committedAt >= config.policy.revealTimeout)
  const done = new Set(waiting.map(({ node }) => node))
  const excess = length > 0.9 * allowed ? length - 0.8 * allowed : 0
  if (excess > 0) confirmed.sort(orderOf)
  return confirmed.filter(({ node }, i) => i < excess || done.has(node))
}

/**
 * Returns the latest unreplicated result of each node that has been idle for a while. When the campaign has no work left for
 * any node, returns those results without waiting.
 */
function lastUnreplicated(state: CoordinatorState, now: Timestamp): LeaseRecord[] {
  const { leases, tasks, config, nextFresh } = state
  const latest = new Map<NodeId, LeaseRecord | null>()
  for (const lease of leases.values()) {
    if (lease.away) continue
    const known = latest.get(lease.node)
    const isOpen = lease.stage === 'revealed' && soleLeaseOf(tasks[lease.task]) === lease.id
    if (!isOpen) latest.set(lease.node, null)
    else if (known === undefined || (known !== null && isEarlierResult(known, lease)))
      latest.set(lease.node, lease)
  }
  const { stragglerFloor, stragglerFactor, revealTimeout } = config.policy
  const isEnding = nextFresh === config.count
  // While there are new tasks, an idle node most likely gets one.
  const floor = isEnding ? stragglerFloor : revealTimeout
  const isIdle = ({ issued, committedAt }: LeaseRecord): boolean =>
    now - committedAt >= Math.max(floor, stragglerFactor * (committedAt - issued))
  const last = [...latest.values()].filter((lease) => lease !== null)
  return isEnding && last.length === latest.size ? last : last.filter(isIdle)
}

/**
 * Picks tasks to spot-check from the latest unreplicated results of idle nodes. One in f+1 of these results is enough: f more
 * nodes compute each picked task, and agreeing on it counts as a confirmation for the earlier results of all f+1 nodes.
 */
export function tasksToSpotCheck(state: CoordinatorState, now: Timestamp): number[] {
  const due = lastUnreplicated(state, now).filter((lease) => !hasLaterConfirmations(state, lease))
  return due.slice(0, Math.ceil(due.length / (state.config.f + 1))).map(({ task }) => task)
}
