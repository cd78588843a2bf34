import { getOrInsert, type NodeId } from '@askee/core'
import {
  hasCredibleAnswer,
  isFailureEstablished,
  isReportedFailing,
  recordEmptyDraw,
} from '../leases/failures.ts'
import { isAnswerStale, isLagging } from '../leases/lateness.ts'
import { issueLease, settleLease } from '../leases/leases.ts'
import { isPassedOnOften } from '../leases/patience.ts'
import {
  canTakeTaskNow,
  isDraining,
  isEligibleForTask,
  isNodeAvailable,
  type NodeFilter,
  someNodeCanTake,
} from '../leases/pool.ts'
import { limitClaimedSlots, maxUnprovenReplicas, planCapacities } from '../leases/slots.ts'
import type { StepContext } from '../state/context.ts'
import {
  CREDIBILITY,
  credibilityOf,
  credibilityOfCheckpoint,
  isCredible,
  isOwnNode,
  voterOf,
} from '../state/credibility.ts'
import { excludedEngine, isEngineAllowed, meetsEnginePolicy } from '../state/engines.ts'
import { SeededIdGenerator } from '../state/entropy.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorState, LeaseRecord, NodeRecord } from '../state/state.ts'
import type { OpenTask, TaskRecord } from '../state/task.ts'
import type { EngineName } from '../state/types.ts'
import { updateCampaign, updateTask, updateTaskPart } from '../state/updates.ts'
import { countMissingReplicas, holdersOf, leasesOf } from '../state/votes.ts'
import { drawAuditor } from './auditors.ts'

/** Maximum candidate nodes considered per task. Sampling a larger pool keeps the cost of an assignment constant. */
const SAMPLE_SIZE = 64

/** One in this many replicas is assigned without regard to past performance, so that new nodes can prove themselves. */
const EXPLORE_ONE_IN = 8

/** Limits the leases that one round adds to buffers, which keeps the step short. */
const MAX_BUFFERED_PER_ROUND = 1000

type Assign = EventOf<'assign'>

/** The nodes of one assignment round. */
export interface Pool {
  /** Available nodes with spare capacity, in random order. */
  withCapacity: NodeRecord[]
  /** Available nodes, with or without spare capacity. */
  readonly available: readonly NodeRecord[]
  readonly credible: readonly NodeRecord[]
  readonly isDraining: boolean
  /** Whether some of the researcher's own nodes have spare capacity. */
  readonly hasOwnNodes: boolean
  /** How many leases the node may hold. */
  readonly capacityOf: (node: NodeRecord) => number
  /** How many of the node's slots are believed. */
  readonly slotsOf: (node: NodeRecord) => number
  /** How many more leases the round may assign. */
  leasesLeft: number
  /** Set once no more auditors can be drawn in this round. */
  isSaturated?: true
  readonly settled: boolean
  readonly entropy: SeededIdGenerator
  readonly isUnknown: (node: NodeRecord) => boolean
  readonly isLagging: (node: NodeRecord) => boolean
  /** Whether the node is still idle while the buffers are filled, and so has no partner. */
  readonly isLeftIdle: NodeFilter
  rules: PlacementRules
  readonly route: Assign['route']
}

/** A verification policy's rules for choosing nodes during one round. */
export interface PlacementRules {
  /** Nodes that get no new task, and a further replica only if no other node could take it. */
  readonly suspects: ReadonlySet<NodeId>
  /** Whether the node may get a new task. */
  mayStart(node: NodeId): boolean
  /** The cost of giving the node a replica other than a task's first. */
  voterCost(node: NodeId): 0 | 1 | 2
  /** Called for every new lease. */
  onLeased?(node: NodeId): void
  /** Called for a new lease whose node was chosen by its cost. Returns true if the task needs no other replica. */
  onChosen?(task: OpenTask, lease: LeaseRecord, isFirst: boolean): boolean
}

const NO_RULES: PlacementRules = { suspects: new Set(), mayStart: () => true, voterCost: () => 0 }

/** Collects the nodes for a round. Returns null if nothing can be assigned. */
export function createPool(ctx: StepContext, event: Assign): Pool | null {
  const { state, now, verification } = ctx
  const { entropy: seed, familiar, route, reconnecting, buffers } = event
  const entropy = new SeededIdGenerator(seed)
  const available = Object.values(state.nodes).filter(
    (node) => isNodeAvailable(state, node, now) && !reconnecting?.has(node.id),
  )
  const slotsOf = limitClaimedSlots(available)
  const capacityOf = planCapacities(state, available, { buffers, slotsOf, entropy })
  const withCapacity = available
    .filter((node) => node.inFlight < capacityOf(node))
    .map((node) => ({ node, tie: entropy.word() }))
  const lagging = new Map<NodeId, boolean>()
  // Only a referee's auditors get leases beyond their capacity.
  if (withCapacity.length === 0 && !verification.arbiter.runsTasks) return null
  withCapacity.sort((a, b) => a.tie - b.tie)
  return {
    withCapacity: withCapacity.map((entry) => entry.node),
    available,
    credible: available.filter(isCredible),
    isDraining: isDraining(state, available),
    hasOwnNodes: withCapacity.some(({ node }) => isOwnNode(node)),
    capacityOf,
    slotsOf,
    leasesLeft: buffers ? MAX_BUFFERED_PER_ROUND : Number.POSITIVE_INFINITY,
    settled: now - state.poolChangedAt >= state.config.policy.poolSettle,
    entropy,
    isUnknown: ({ id }) => familiar !== undefined && !familiar.has(id),
    isLagging: ({ id }) => getOrInsert(lagging, id, () => isLagging(ctx, id)),
    isLeftIdle: ({ inFlight }) => inFlight === 0 && buffers !== undefined,
    rules: NO_RULES,
    route,
  }
}

/** How a new task gets its first replicas. */
export interface TaskStarter {
  /** How many nodes must have spare capacity before the task starts. */
  requiredNodes(task: OpenTask): number
  start(task: OpenTask): void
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
  const { rules } = pool
  pool.withCapacity = pool.withCapacity.filter(({ id }) => rules.mayStart(id) && !rules.suspects.has(id))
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

/** Whether own nodes are better spent on new tasks, which they decide alone, than on a further replica of this one. */
function sparesOwnNodes(ctx: StepContext, pool: Pool, task: OpenTask): boolean {
  const { config, nextFresh } = ctx.state
  if (!pool.hasOwnNodes || task.wanted <= config.f || nextFresh === config.count) return false
  return someNodeCanTake(ctx, task, (node) => !isOwnNode(node) && !pool.isLagging(node))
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
      if (isChecked(ctx, task) || followsNewcomers(state, pool, task))
        assignAuditors(ctx, pool, task, missing)
      else if (pool.withCapacity.length > 0 && mayFindVoter(task)) assignReplicas(ctx, pool, task, missing)
    }
    if (missing <= 0 || countMissingReplicas(state, task) <= 0) state.retry.delete(index)
  }
}

/** Whether more replicas of a failing task would be wasted. */
function awaitsVerdict(state: CoordinatorState, task: OpenTask): boolean {
  if (task.attempts.failures === null) return false
  if (state.referee.running?.task === task.index) return true
  return isFailureEstablished(state, task) && !hasCredibleAnswer(state, task)
}

/** Whether the task's next replica checks what other nodes reported: a result, or that the task fails. */
export function isChecked({ state, verification }: StepContext, task: OpenTask): boolean {
  if (task.needsAuditor || isReportedFailing(state, task)) return true
  return task.review.isSpotChecked && verification.arbiter.runsTasks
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
  const operators = new Set(holders.map(({ operator }) => operator))
  let hasUnknownNode = holders.some(pool.isUnknown)
  const isBackup = countStalled(ctx.state, task) > 0
  const mayBackUp = filterBackups(ctx, pool, task)
  const isUnproven: NodeFilter = (node) =>
    pool.slotsOf(node) < node.slots && node.inFlight >= pool.slotsOf(node)
  const needsProven = holders.filter(isUnproven).length >= maxUnprovenReplicas(ctx.state)
  const prefersOwn = pool.hasOwnNodes && task.wanted <= ctx.state.config.f
  const sparesOwn = sparesOwnNodes(ctx, pool, task)
  const fits: NodeFilter = (node) =>
    mayBackUp(node) && !(needsProven && isUnproven(node)) && !(sparesOwn && isOwnNode(node))
  const candidates = sample(ctx, pool, task, Math.max(SAMPLE_SIZE, 2 * count), fits)
  const topSpeed = Math.max(1, ...candidates.map(({ speed = 0 }) => speed))
  for (let given = 0; given < count; given++) {
    // An earlier replica may exist on an unreachable node.
    const isFirst = countMissingReplicas(ctx.state, task) === task.wanted
    const barred = excludedEngine(ctx.state, task)
    const route = pool.route && pool.entropy.word() % EXPLORE_ONE_IN > 0 ? pool.route : undefined
    const chosen = takeBest(candidates, (node) => {
      const isTaken = node.site !== undefined && !isEligibleForTask(ctx.state, task, node.id)
      if (isTaken || !isEngineAllowed(node, barred)) return Number.POSITIVE_INFINITY
      // Either penalty for possible collusion outweighs the other costs, which sum to less than 4.
      const sameOperator = operators.has(node.operator) ? 8 : 0
      // One person may control all unknown nodes.
      const bothUnknown = hasUnknownNode && pool.isUnknown(node) ? 4 : 0
      // A backup goes to a node that has shown that it finishes tasks, even if that node is busy. A withholder must show
      // that too, because the router takes its quick commitments for results.
      const unproven = (isBackup || node.isSecretive) && !isCredible(node) ? 1 : 0
      return (
        sameOperator +
        bothUnknown +
        unproven +
        (prefersOwn && !isOwnNode(node) ? 2 : 0) +
        (isBackup ? backupCost(node, topSpeed) : schedulingCost(node, pool.capacityOf(node), route)) +
        (isFirst ? 0 : pool.rules.voterCost(node.id))
      )
    })
    if (chosen === undefined) return
    operators.add(chosen.operator)
    hasUnknownNode ||= pool.isUnknown(chosen)
    const record = lease(ctx, pool, task, chosen)
    if (pool.rules.onChosen?.(task, record, isFirst)) return
  }
}

/** The number of the task's replicas that are late or absent. */
function countStalled(state: CoordinatorState, task: OpenTask): number {
  return leasesOf(state, task).filter(({ isReplaced, away }) => isReplaced || away).length
}

/**
 * Limits who may replace a late or absent replica. A lagging node never may. If a credible node could take the task, then
 * neither may a node that has lost its record, nor from the second time on a newcomer: new identities could pass the task on.
 */
export function filterBackups(
  ctx: StepContext,
  pool: Pick<Pool, 'credible' | 'isLagging'>,
  task: OpenTask,
): NodeFilter {
  const stalled = countStalled(ctx.state, task)
  if (stalled === 0) return () => true
  const barred = excludedEngine(ctx.state, task)
  const hasProven = pool.credible.some(
    (node) => isEngineAllowed(node, barred) && canTakeTaskNow(ctx, task, node.id) && !pool.isLagging(node),
  )
  return (node) =>
    (!hasProven || isCredible(node) || (node.verified === undefined && stalled === 1)) &&
    !pool.isLagging(node)
}

/** Returns the first `size` nodes that may take the task, or `size` nodes per engine if engines must be diverse. */
function sample(
  ctx: StepContext,
  pool: Pool,
  task: TaskRecord,
  size: number,
  fits: NodeFilter,
): NodeRecord[] {
  const isDiverse = ctx.state.config.engines === 'diverse'
  const taken = new Map<EngineName | null, number>()
  const out: NodeRecord[] = []
  // A suspect is skipped if some other node could take the task later.
  const isOther = ({ id }: NodeRecord): boolean => !pool.rules.suspects.has(id)
  const mayWait = pool.rules.suspects.size > 0 && someNodeCanTake(ctx, task, isOther)
  for (const node of pool.withCapacity) {
    if (!isDiverse && out.length >= size) break
    if (mayWait && pool.rules.suspects.has(node.id)) continue
    const same = taken.get(node.engine) ?? 0
    if (same >= size || !canTakeTaskNow(ctx, task, node.id) || !fits(node)) continue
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

/**
 * Returns the cost of assigning a task to the node; the cheapest node is chosen. Nodes with a free slot cost least, and are
 * ranked by their past performance. Nodes without a free slot are ranked by their load. The cost is below 1 while the node's
 * lease window has room.
 */
function schedulingCost(node: NodeRecord, capacity: number, route: Assign['route']): number {
  const load = node.inFlight / capacity
  if (route === undefined) return load
  if (node.inFlight >= node.slots) return (1 + load) / 2
  return (1 - route.worthOf(node.id, node.inFlight / node.slots)) / 2
}

/** A backup goes to the fastest node with a free slot. */
function backupCost({ inFlight, slots, speed = 0 }: NodeRecord, topSpeed: number): number {
  return (Number(inFlight >= slots) + 1 - speed / topSpeed) / 2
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
