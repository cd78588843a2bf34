import {
  hasCredibleAnswer,
  isFailureEstablished,
  isReportedFailing,
  recordEmptyDraw,
} from '../leases/failures.ts'
import { isAnswerStale } from '../leases/lateness.ts'
import { issueLease, settleLease } from '../leases/leases.ts'
import { isPassedOnOften } from '../leases/patience.ts'
import { isEligibleForTask, type NodeFilter } from '../leases/pool.ts'
import type { StepContext, VerificationPolicy } from '../state/context.ts'
import {
  CREDIBILITY,
  credibilityOf,
  credibilityOfCheckpoint,
  isCredible,
  isOwnNode,
  voterOf,
} from '../state/credibility.ts'
import { meetsEnginePolicy } from '../state/engines.ts'
import type { EventOf } from '../state/events.ts'
import { isWithReferee } from '../state/referee-budget.ts'
import type { CoordinatorState, LeaseRecord, NodeRecord } from '../state/state.ts'
import type { OpenTask, TaskRecord } from '../state/task.ts'
import type { EngineName } from '../state/types.ts'
import { updateCampaign, updateTask, updateTaskPart } from '../state/updates.ts'
import { countMissingReplicas, holdersOf, leasesOf } from '../state/votes.ts'
import { drawAuditor } from './auditors.ts'
import { countStalled, ENGINE_FILTER, type PreparedFilter, prepareFilters, START_FILTERS } from './filters.ts'
import { NO_RULES, type Pool } from './round.ts'
import { prepareScores } from './scores.ts'

export { filterBackups } from './filters.ts'
export { createPool, type PlacementRules, type Pool } from './round.ts'

/** Maximum candidate nodes considered per task. Sampling a larger pool keeps the cost of an assignment constant. */
const SAMPLE_SIZE = 64

/** One in this many replicas is assigned without regard to past performance, so that new nodes can prove themselves. */
const EXPLORE_ONE_IN = 8

/** How a new task gets its first replicas. */
export interface TaskStarter {
  /** How many nodes must have spare capacity before the task starts. */
  requiredNodes(task: OpenTask): number
  start(task: OpenTask): void
}

export interface PlacingPolicy extends VerificationPolicy {
  /** Sets the pool's rules as a round would, and returns its starter. It leaves the state unchanged. */
  previewRound(ctx: StepContext, pool: Pool, event: EventOf<'assign'>): TaskStarter
}

/**
 * A new task waits until all its replicas can be assigned together, so that no node runs arbitrarily far ahead of the others.
 * It does not wait for a lagging node if the others can decide it. `assignNewTasks` makes an exception for idle nodes.
 */
export function startTogether(ctx: StepContext, pool: Pool): TaskStarter {
  return {
    requiredNodes({ wanted }) {
      if (!pool.settled || pool.withCapacity.length >= wanted) return wanted
      const timely = pool.available
        .values()
        .filter((node) => !pool.isLagging(node))
        .take(wanted)
        .toArray()
      return Math.min(wanted, pool.available.length, Math.max(timely.length, ctx.state.config.f + 1))
    },
    start: (task) => assignReplicas(ctx, pool, task, task.wanted),
  }
}

/** Starts new tasks in order, while the pool has capacity. */
export function assignNewTasks(ctx: StepContext, pool: Pool, starter: TaskStarter): void {
  const { state } = ctx
  pool.withCapacity = pool.withCapacity.filter(
    (node) => !START_FILTERS.some(({ rejects }) => rejects(node, pool, state)),
  )
  // A node that invents results is always idle, so its last answer must have waited for a while.
  const mayStartAlone: NodeFilter = (node) => {
    if (!pool.isLeftIdle(node)) return false
    const answers = state.leases.ofNode(node.id)
    return (answers.length > 0 || isCredible(node)) && answers.every((one) => isAnswerStale(ctx, one))
  }
  while (state.nextFresh < state.config.count && pool.leasesLeft > 0) {
    const task = state.tasks[state.nextFresh] as TaskRecord
    if (task.status === 'open') {
      const target = starter.requiredNodes(task)
      if (target === 0 || (pool.withCapacity.length < target && !pool.withCapacity.some(mayStartAlone)))
        return
      // Nodes of one engine must not run ahead of the others, with votes that could not decide anything.
      if (!meetsEnginePolicy(state.config, pool.withCapacity)) return
      starter.start(task)
      state.active[task.index] = true
      if (countMissingReplicas(state, task) > 0) state.retry.add(task.index)
    }
    updateCampaign(ctx, { nextFresh: task.index + 1 })
  }
}

/** Fills the researcher's own nodes with new tasks, each with a single replica. */
export function assignToOwnNodes(ctx: StepContext, pool: Pool): void {
  const own: Pool = { ...pool, withCapacity: pool.withCapacity.filter(isOwnNode), rules: NO_RULES }
  if (own.withCapacity.length === 0) return
  assignNewTasks(ctx, own, {
    requiredNodes: () => 1,
    start(task) {
      updateTask(ctx, task, { wanted: 1 })
      assignReplicas(ctx, own, task, 1)
    },
  })
  pool.withCapacity = pool.withCapacity.filter((node) => !isOwnNode(node))
  pool.leasesLeft = own.leasesLeft
}

/** Assigns leases to the started tasks that need more replicas. */
export function assignRetries(ctx: StepContext, pool: Pool): void {
  const { state } = ctx
  const voters = [...new Set(pool.withCapacity.map(({ id }) => voterOf(state, id)))]
  // Spares a search of a large site's idle nodes for each task that the site has answered.
  const mayFindVoter = (task: OpenTask): boolean =>
    voters.some((voter) => !leasesOf(state, task).some(({ site, away }) => site === voter && !away))
  for (const index of state.retry) {
    if (pool.leasesLeft <= 0 || (pool.isSaturated && pool.withCapacity.length === 0)) return
    const task = state.tasks[index] as OpenTask
    const missing = countMissingReplicas(state, task)
    if (missing > 0 && ctx.now >= task.attempts.pausedUntil && !awaitsVerdict(state, task)) {
      if (isDrawnAtRandom(ctx, pool, task)) assignAuditors(ctx, pool, task, missing)
      else if (pool.withCapacity.length > 0 && mayFindVoter(task)) assignReplicas(ctx, pool, task, missing)
    }
    if (missing <= 0 || countMissingReplicas(state, task) <= 0) state.retry.delete(index)
  }
}

/** Whether more replicas of a failing task would be wasted. */
function awaitsVerdict(state: CoordinatorState, task: OpenTask): boolean {
  if (task.attempts.failures === null) return false
  if (isWithReferee(state, task.index)) return true
  return isFailureEstablished(state, task) && !hasCredibleAnswer(state, task)
}

/** Whether the task's next replica checks what other nodes reported: a result, or that the task fails. */
export function isChecked({ state, verification }: StepContext, task: OpenTask): boolean {
  if (task.needsAuditor || isReportedFailing(state, task)) return true
  return task.review.isSpotChecked && verification.arbiter.runsTasks
}

/** Whether the task's next replica goes to a random node, whatever its scores. */
export function isDrawnAtRandom(ctx: StepContext, pool: Pool, task: OpenTask): boolean {
  return isChecked(ctx, task) || followsNewcomers(ctx.state, pool, task)
}

/** Whether the task's last replica was held back, and only newcomers have the others. */
function followsNewcomers(state: CoordinatorState, pool: Pool, task: OpenTask): boolean {
  return (
    task.replication.kind === 'released' &&
    !pool.isDraining &&
    task.leases.length > 0 &&
    holdersOf(state, task).every(pool.isUnknown)
  )
}

function assignAuditors(ctx: StepContext, pool: Pool, task: OpenTask, count: number): void {
  const isBackup = countStalled(ctx.state, task) > 0
  for (let given = 0; given < count && !pool.isSaturated; given++) {
    // One person may control all unknown nodes, but colluders who are always online are the first to be known.
    const prefersKnown = !isChecked(ctx, task) || pool.entropy.word() % 2 === 0
    const isPreferred: NodeFilter = (node) =>
      !(isPassedOnOften(task) ? !isCredible(node) : prefersKnown && pool.isUnknown(node)) &&
      !(isBackup && pool.isLagging(node))
    const draw = drawAuditor(ctx, task, pool, isPreferred)
    if (draw === 'saturated') pool.isSaturated = true
    if (typeof draw !== 'object') return
    if (!draw.isFair && isChecked(ctx, task)) recordEmptyDraw(ctx, task)
    lease(ctx, pool, task, draw.node, { isDrawn: true })
  }
}

/** Gives up to `count` replicas of a task to distinct nodes. */
export function assignReplicas(ctx: StepContext, pool: Pool, task: OpenTask, count: number): void {
  const holders = holdersOf(ctx.state, task)
  const isBackup = countStalled(ctx.state, task) > 0
  const isAlone = task.wanted <= ctx.state.config.f
  const candidates = sample(ctx, pool, Math.max(SAMPLE_SIZE, 2 * count), prepareFilters(ctx, pool, task))
  const topSpeed = Math.max(1, ...candidates.map(({ speed = 0 }) => speed))
  for (let given = 0; given < count; given++) {
    // An earlier replica may exist on an unreachable node.
    const isFirst = countMissingReplicas(ctx.state, task) === task.wanted
    const hasEngine = ENGINE_FILTER.prepare(ctx, pool, task)
    const route = pool.route && pool.entropy.word() % EXPLORE_ONE_IN > 0 ? pool.route : undefined
    const costOf = prepareScores({ pool, holders, isFirst, isBackup, isAlone, topSpeed, route })
    const chosen = takeBest(candidates, (node) => {
      const isTaken = node.site !== undefined && !isEligibleForTask(ctx.state, task, node.id)
      return isTaken || (hasEngine && !hasEngine(node)) ? Number.POSITIVE_INFINITY : costOf(node)
    })
    if (chosen === undefined) return
    holders.push(chosen)
    const record = lease(ctx, pool, task, chosen)
    if (pool.rules.onChosen?.(task, record, isFirst)) return
  }
}

/** Returns the first `size` nodes that may take the task, or `size` nodes per engine if engines must be diverse. */
function sample(
  ctx: StepContext,
  pool: Pool,
  size: number,
  filters: readonly PreparedFilter[],
): NodeRecord[] {
  const isDiverse = ctx.state.config.engines === 'diverse'
  const taken = new Map<EngineName | null, number>()
  const out: NodeRecord[] = []
  for (const node of pool.withCapacity) {
    if (!isDiverse && out.length >= size) break
    const same = taken.get(node.engine) ?? 0
    if (same >= size || !filters.every(({ passes }) => passes(node))) continue
    taken.set(node.engine, same + 1)
    out.push(node)
  }
  return out
}

/** Removes and returns the first candidate with the lowest rank. */
function takeBest(candidates: NodeRecord[], rankOf: (node: NodeRecord) => number): NodeRecord | undefined {
  let best = -1
  let lowest = Number.POSITIVE_INFINITY
  for (const [i, node] of candidates.entries()) {
    const own = rankOf(node)
    if (own < lowest) [best, lowest] = [i, own]
  }
  return best < 0 ? undefined : candidates.splice(best, 1)[0]
}

function lease(
  ctx: StepContext,
  pool: Pool,
  task: OpenTask,
  node: NodeRecord,
  flags: Pick<LeaseRecord, 'isDrawn'> = {},
): LeaseRecord {
  // An unreachable node of the same site must not return with a second vote.
  for (const other of leasesOf(ctx.state, task))
    if (other.site === voterOf(ctx.state, node.id)) settleLease(ctx, other, 'cancelled')
  const record = issueLease(ctx, pool.entropy.leaseId(), task, node, {
    ...flags,
    ...(task.needsAuditor && { isAuditor: true }),
  })
  updateTask(ctx, task, { leases: [...task.leases, record.id], stuckSince: null })
  const { agreed, resumers } = task.checkpoints
  // A node that resumes cannot be accused, because the checkpoint may be forged. So a doubted one starts from the beginning.
  const mayResume =
    Math.min(credibilityOf(node), credibilityOfCheckpoint(ctx.state, task)) > CREDIBILITY.doubted
  if (ctx.verification.arbiter.runsTasks && agreed !== null && !record.isAuditor && mayResume)
    updateTaskPart(ctx, task, 'checkpoints', { resumers: [...new Set([...resumers, node.id])] })
  // Rotates the pool, so that a sample of a large pool is a fresh one for each task.
  const at = pool.withCapacity.indexOf(node)
  if (at >= 0) pool.withCapacity.splice(at, 1)
  pool.rules.onLeased?.(node.id)
  pool.leasesLeft--
  if (node.inFlight < pool.capacityOf(node) && pool.rules.mayStart(node.id)) pool.withCapacity.push(node)
  return record
}
