import type { LeaseId, NodeId } from '@askee/core'
import { drawAuditor, findOverloadedNewcomers, shouldDeferLastReplica } from './auditors.ts'
import { findSuspectNodes, isCheckerRejectingAll } from './checks.ts'
import type { StepContext } from './context.ts'
import { acceptUnreplicatedResults, evaluateTask, replicateTask } from './decision.ts'
import { excludedEngine, isEngineAllowed, meetsEnginePolicy } from './engines.ts'
import { SeededIdGenerator } from './entropy.ts'
import type { EventOf } from './events.ts'
import { issueLease } from './leases.ts'
import { canTakeTaskNow, isNodeAvailable, someNodeCanTake } from './pool.ts'
import {
  countUnreplicatedWork,
  isOverloadedUntrustedNode,
  selectLeasesToAcceptEarly,
  tasksToSpotCheck,
  type UnreplicatedWorkCounts,
  unreplicatedLeases,
} from './provisional.ts'
import { markNodeExcluded, reopenSuspectResults } from './review.ts'
import type { CoordinatorState, NodeRecord, TaskRecord } from './state.ts'
import type { EngineName } from './types.ts'
import { countMissingReplicas, holdersOf } from './votes.ts'

/** Maximum candidate nodes considered per task. Sampling a larger pool keeps the cost of an assignment constant. */
const SAMPLE_SIZE = 64

/** One in this many replicas is assigned without regard to past performance, so that new nodes can prove themselves. */
const EXPLORE_ONE_IN = 8

/**
 * While this many tasks wait for a node, or one for each node of a larger pool, no accepted task is reopened for
 * recomputation. This keeps each step short.
 */
const MAX_WAITING_TASKS = 256

type Assign = EventOf<'assign'>

interface Pool {
  /** Available nodes with spare capacity, in random order. */
  withCapacity: NodeRecord[]
  /** Available nodes, with or without spare capacity. */
  readonly available: readonly NodeRecord[]
  /** Set once no more auditors can be drawn in this round. */
  isSaturated?: true
  readonly settled: boolean
  readonly entropy: SeededIdGenerator
  /** Counts of unreplicated work; null if the campaign cannot accept a result from a single node. */
  readonly singles: UnreplicatedWorkCounts | null
  readonly trusted: ReadonlySet<NodeId>
  readonly isUnknown: (node: NodeRecord) => boolean
  readonly suspects: ReadonlySet<NodeId>
  readonly route: Assign['route']
  readonly stopped: Assign['stopped']
}

/**
 * Assigns leases: first to tasks that need more replicas, then to new tasks in order. A new task waits until all its replicas
 * can be assigned together, so that no node runs arbitrarily far ahead of the others.
 */
export function assignLeases(ctx: StepContext, event: Assign): void {
  const { state } = ctx
  if (state.phase !== 'running') return
  if (state.config.referee !== undefined) {
    // Another campaign may have caught a node that also worked for this one.
    for (const node of event.stopped ?? []) markNodeExcluded(ctx, node)
    const limit = Math.max(MAX_WAITING_TASKS, state.present.size) - state.retry.size
    for (const index of reopenSuspectResults(ctx, limit)) evaluateTask(ctx, index)
  }
  const trusted = trustedNodes(state, event)
  if (state.config.adaptive !== undefined) {
    const singles = unreplicatedLeases(state)
    for (const { node, task } of singles) if (!trusted.has(node)) replicateTask(ctx, task)
    acceptUnreplicatedResults(ctx, selectLeasesToAcceptEarly(ctx, singles.length))
  }
  const pool = poolOf(ctx, event, trusted)
  if (pool.withCapacity.length === 0 && state.config.referee === undefined) return
  if (pool.singles !== null) replicateLastResults(ctx, pool.singles)
  assignRetries(ctx, pool)
  if (isCheckerRejectingAll(state)) return
  const holdsBack = shouldDeferLastReplica(state.config, pool.available)
  const overloaded = findOverloadedNewcomers(state, holdsBack ? pool.withCapacity.filter(pool.isUnknown) : [])
  pool.withCapacity = pool.withCapacity.filter(
    ({ id }) => mayStart(pool, id) && !pool.suspects.has(id) && !overloaded.has(id),
  )
  while (state.nextFresh < state.config.count) {
    const index = state.nextFresh
    const task = state.tasks[index] as TaskRecord
    if (task.outcome === null) {
      const target = holdsBack ? task.wanted - 1 : requiredNodes(ctx, pool, task)
      if (pool.withCapacity.length < target || target === 0) return
      // Nodes of one engine must not run ahead of the others, with votes that could not decide anything.
      if (!meetsEnginePolicy(state.config, pool.withCapacity)) return
      if (holdsBack) {
        task.lastReplica = 'held'
        task.wanted--
      }
      assignReplicas(ctx, pool, index, task, task.wanted)
      if (hasOnlyUntrustedReplicas(state, task, trusted)) {
        task.wanted = 2 * state.config.f + 1
        assignReplicas(ctx, pool, index, task, countMissingReplicas(state, task))
      }
      state.active[index] = true
      if (countMissingReplicas(state, task) > 0) state.retry.add(index)
    }
    state.nextFresh++
    ctx.changes.add('campaign')
  }
}

/**
 * Whether a task of an adaptive campaign without a referee has replicas only on untrusted nodes. Such a task needs 2f+1
 * replicas, because one person may control f+1 untrusted nodes.
 */
function hasOnlyUntrustedReplicas(
  state: CoordinatorState,
  task: TaskRecord,
  trusted: ReadonlySet<NodeId>,
): boolean {
  const { config, leases } = state
  if (config.adaptive === undefined || config.referee !== undefined || task.single !== undefined) return false
  return !task.leases.some((id) => trusted.has(leases.get(id)?.node as NodeId))
}

/** Nodes whose result may be accepted without a second replica. */
function trustedNodes(state: CoordinatorState, { trusted = new Set() }: Assign): ReadonlySet<NodeId> {
  const { config, nodes, referee } = state
  if (config.adaptive === undefined) return trusted
  const hasConspiracy = config.referee !== undefined && referee.hasConspiracy
  const suspect = Object.values(nodes).filter(
    (node) => node.isSecretive || node.isDoubted || node.accused || (hasConspiracy && !node.isCleared),
  )
  return suspect.length === 0 ? trusted : trusted.difference(new Set(suspect.map(({ id }) => id)))
}

function poolOf({ state, now }: StepContext, event: Assign, trusted: ReadonlySet<NodeId>): Pool {
  const { entropy: seed, familiar, stopped, route, reconnecting } = event
  const { adaptive, check, engines, f } = state.config
  const entropy = new SeededIdGenerator(seed)
  const withCapacity: { readonly node: NodeRecord; readonly tie: number }[] = []
  const available: NodeRecord[] = []
  for (const node of Object.values(state.nodes)) {
    if (!isNodeAvailable(state, node, now) || stopped?.has(node.id) || reconnecting?.has(node.id)) continue
    available.push(node)
    if (node.inFlight < node.window) withCapacity.push({ node, tie: entropy.word() })
  }
  withCapacity.sort((a, b) => a.tie - b.tie)
  const isChecked = check !== undefined
  const allowsUnreplicated = adaptive !== undefined && engines !== 'diverse' && f > 0
  return {
    withCapacity: withCapacity.map((entry) => entry.node),
    available,
    settled: now - state.poolChangedAt >= state.config.policy.poolSettle,
    entropy,
    // Two engines need two nodes, f = 0 needs only one result anyway, and nothing is assigned without capacity.
    singles:
      (isChecked || allowsUnreplicated) && withCapacity.length > 0 ? countUnreplicatedWork(state) : null,
    // A node with a result that passed the checker may have more tasks at a time.
    trusted: isChecked ? new Set([...trusted, ...(Object.keys(state.credit) as NodeId[])]) : trusted,
    isUnknown: ({ id }) => familiar !== undefined && !familiar.has(id),
    suspects: findSuspectNodes(state),
    route,
    stopped,
  }
}

/**
 * Adds replicas to the last tasks that idle nodes computed alone. An unreplicated result is normally accepted when other nodes
 * confirm later results of its node, but an idle node returns no later results.
 */
function replicateLastResults(ctx: StepContext, { unchecked }: UnreplicatedWorkCounts): void {
  for (const index of tasksToSpotCheck(ctx.state, ctx.now)) {
    const node = ctx.state.leases.get(ctx.state.tasks[index]?.single as LeaseId)?.node
    if (node !== undefined) unchecked.delete(node)
    replicateTask(ctx, index)
  }
}

/** How many nodes must have spare capacity before a new task starts. */
function requiredNodes({ state }: StepContext, pool: Pool, task: TaskRecord): number {
  if (mayStartUnreplicated(state, pool) && pool.withCapacity.some(({ id }) => pool.trusted.has(id))) return 1
  return pool.settled ? Math.min(task.wanted, pool.available.length) : task.wanted
}

/** Whether the node may get a new task. An untrusted node gets none while too many of its tasks are undecided. */
function mayStart({ singles, trusted }: Pool, node: NodeId): boolean {
  return singles === null || !isOverloadedUntrustedNode(singles, trusted, node)
}

function mayStartUnreplicated({ config }: CoordinatorState, { singles }: Pool): boolean {
  return singles !== null && singles.count < (config.adaptive?.provisional ?? 0)
}

function assignRetries(ctx: StepContext, pool: Pool): void {
  const { state } = ctx
  for (const index of state.retry) {
    if (pool.isSaturated && pool.withCapacity.length === 0) return
    const task = state.tasks[index] as TaskRecord
    const missing = task.outcome === null ? countMissingReplicas(state, task) : 0
    if (missing > 0 && ctx.now >= task.pausedUntil) {
      if (isDrawnAtRandom(state, pool, task)) assignAuditors(ctx, pool, index, task, missing)
      else if (pool.withCapacity.length > 0) assignReplicas(ctx, pool, index, task, missing)
    }
    if (missing <= 0 || countMissingReplicas(state, task) <= 0) state.retry.delete(index)
  }
}

/** Whether the task's next replica goes to a random node: for an audit, or because only newcomers have answered. */
function isDrawnAtRandom(state: CoordinatorState, pool: Pool, task: TaskRecord): boolean {
  if (task.needsAuditor) return true
  return (
    task.lastReplica === 'released' && task.leases.length > 0 && holdersOf(state, task).every(pool.isUnknown)
  )
}

function assignAuditors(ctx: StepContext, pool: Pool, index: number, task: TaskRecord, count: number): void {
  for (let given = 0; given < count && !pool.isSaturated; given++) {
    const node = drawAuditor(ctx, task, pool)
    if (node === 'saturated') pool.isSaturated = true
    if (typeof node !== 'object') return
    lease(ctx, pool, index, task, node)
  }
}

/** Gives up to `count` replicas of a task to distinct nodes. */
function assignReplicas(ctx: StepContext, pool: Pool, index: number, task: TaskRecord, count: number): void {
  const holders = holdersOf(ctx.state, task)
  const operators = new Set(holders.map(({ operator }) => operator))
  let hasUnknownNode = holders.some(pool.isUnknown)
  const candidates = sample(ctx, pool, task, Math.max(SAMPLE_SIZE, 2 * count))
  for (let given = 0; given < count; given++) {
    // An earlier replica may exist on an unreachable node.
    const isFirst = countMissingReplicas(ctx.state, task) === task.wanted
    const barred = excludedEngine(ctx.state, task)
    const route = pool.route && pool.entropy.word() % EXPLORE_ONE_IN > 0 ? pool.route : undefined
    const chosen = takeBest(candidates, (node) => {
      if (!isEngineAllowed(node, barred)) return Number.POSITIVE_INFINITY
      // Either penalty for possible collusion outweighs the other costs, which sum to less than 3.
      const sameOperator = operators.has(node.operator) ? 6 : 0
      // One person may control all unknown nodes.
      const bothUnknown = hasUnknownNode && pool.isUnknown(node) ? 3 : 0
      return (
        sameOperator + bothUnknown + schedulingCost(node, route) + (isFirst ? 0 : voterCost(pool, node.id))
      )
    })
    if (chosen === undefined) return
    operators.add(chosen.operator)
    hasUnknownNode ||= pool.isUnknown(chosen)
    const id = lease(ctx, pool, index, task, chosen)
    pool.singles?.unchecked.delete(chosen.id)
    if (pool.singles === null || !isFirst || !pool.trusted.has(chosen.id)) continue
    if (!mayStartUnreplicated(ctx.state, pool)) continue
    pool.singles.count++
    task.single = id
    task.wanted = 1
    return
  }
}

/** Returns the first `size` nodes that may take the task, or `size` nodes per engine if engines must be diverse. */
function sample(ctx: StepContext, pool: Pool, task: TaskRecord, size: number): NodeRecord[] {
  const isDiverse = ctx.state.config.engines === 'diverse'
  const taken = new Map<EngineName | null, number>()
  const out: NodeRecord[] = []
  // A suspect is skipped if some other node could take the task later.
  const isOther = ({ id }: NodeRecord): boolean => !pool.suspects.has(id) && !pool.stopped?.has(id)
  const mayWait = pool.suspects.size > 0 && someNodeCanTake(ctx, task, isOther)
  for (const node of pool.withCapacity) {
    if (!isDiverse && out.length >= size) break
    if (mayWait && pool.suspects.has(node.id)) continue
    const same = taken.get(node.engine) ?? 0
    if (same >= size || !canTakeTaskNow(ctx, task, node.id)) continue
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
function schedulingCost(node: NodeRecord, route: Assign['route']): number {
  const load = node.inFlight / node.window
  if (route === undefined) return load
  if (node.inFlight >= node.slots) return (1 + load) / 2
  return (1 - route.worthOf(node.id, node.inFlight / node.slots)) / 2
}

/**
 * Returns the cost of giving the node a replica of a task:
 * - 0 if the replica's result can also confirm the node's earlier unreplicated results;
 * - 2 if the node is untrusted and has many undecided tasks;
 * - otherwise 1.
 */
function voterCost(pool: Pool, node: NodeId): 0 | 1 | 2 {
  if (pool.singles === null || pool.singles.unchecked.has(node)) return 0
  return mayStart(pool, node) ? 1 : 2
}

function lease(ctx: StepContext, pool: Pool, index: number, task: TaskRecord, node: NodeRecord): LeaseId {
  const { config } = ctx.state
  const record = issueLease(
    ctx,
    pool.entropy.leaseId(),
    index,
    node,
    task.needsAuditor && { isAuditor: true },
  )
  task.leases.push(record.id)
  if (config.referee !== undefined && task.agreedCheckpoint !== undefined && !record.isAuditor)
    task.resumers = [...new Set([...(task.resumers ?? []), node.id])]
  task.stuckSince = null
  // Rotates the pool, so that a sample of a large pool is a fresh one for each task.
  const at = pool.withCapacity.indexOf(node)
  if (at >= 0) pool.withCapacity.splice(at, 1)
  const undecided = pool.singles?.undecided
  undecided?.set(node.id, (undecided.get(node.id) ?? 0) + 1)
  if (node.inFlight < node.window && mayStart(pool, node.id)) pool.withCapacity.push(node)
  return record.id
}
