import type { LeaseId, NodeId } from '@askee/core'
import { isAnswerStale } from '../leases/lateness.ts'
import { requestReveal } from '../leases/reveals.ts'
import {
  assignNewTasks,
  assignReplicas,
  assignRetries,
  assignToOwnNodes,
  createPool,
  type PlacingPolicy,
  type Pool,
  startTogether,
  type TaskStarter,
} from '../placement/assignment.ts'
import { shouldDeferLastReplica } from '../placement/auditors.ts'
import type { StepContext } from '../state/context.ts'
import { CREDIBILITY, credibilityOf, isFaultySite } from '../state/credibility.ts'
import type { EventOf } from '../state/events.ts'
import type { CoordinatorConfig, CoordinatorState, LeaseRecord } from '../state/state.ts'
import { soleLeaseOf } from '../state/task.ts'
import type { AdaptiveSettings } from '../state/types.ts'
import { updateTask } from '../state/updates.ts'
import { countMissingReplicas, holdersOf } from '../state/votes.ts'
import { evaluateTask } from '../verification/decision.ts'
import {
  acceptUnreplicatedResults,
  hasLaterConfirmations,
  nextUnreplicatedResultAction,
  REQUIRED_CONFIRMATIONS,
  recordConfirmation,
  requireQuorum,
  selectLeasesToAcceptEarly,
  tasksToSpotCheck,
  unreplicatedLeases,
} from '../verification/provisional.ts'
import { AUDIT_RATE } from './audited.ts'
import { limitUntrustedNodes } from './untrusted-nodes.ts'
import { createVotingPolicy, holdLastReplica, planReplicas } from './voting.ts'

/** A trusted node computes a task alone, and is spot-checked (`provisional.ts`). Other tasks are checked as under `audited`. */
export function createAdaptivePolicy(config: CoordinatorConfig): PlacingPolicy {
  const { secret, provisional } = config.adaptive as AdaptiveSettings
  const plan = {
    ...planReplicas(config, config.f + 1),
    expectedReplicas: 1,
    auditRate: AUDIT_RATE,
    prefersBisection: true,
    trustsOwnNodes: true,
  }
  const { arbiter } = createVotingPolicy(config, plan)
  return {
    plan,
    arbiter,
    assign: (ctx, event) => assign(ctx, event, provisional),
    previewRound: (ctx, pool, event) =>
      prepareRound(
        ctx,
        pool,
        { trusted: trustedNodes(ctx.state, event), reputable: event.reputable },
        provisional,
      ).starter,
    evaluate(ctx, task) {
      const next =
        task.replication.kind === 'single' ? nextUnreplicatedResultAction(ctx, task, secret) : 'vote'
      if (next === 'vote') arbiter.decide(ctx, task)
      else if (next !== 'wait') requestReveal(ctx, next)
    },
    onConfirmed: confirmEarlierResults,
  }
}

/** @param limit the maximum number of unreplicated, undecided tasks */
function assign(ctx: StepContext, event: EventOf<'assign'>, limit: number): void {
  const { state } = ctx
  const trusted = trustedNodes(state, event)
  const singles = unreplicatedLeases(state)
  for (const { node, task } of singles) if (!trusted.has(node)) replicateTask(ctx, task)
  acceptUnreplicatedResults(ctx, selectLeasesToAcceptEarly(ctx, singles.length, limit))
  const pool = createPool(ctx, event)
  if (pool === null) return
  const { starter, unreplicated } = prepareRound(ctx, pool, { trusted, reputable: event.reputable }, limit)
  if (unreplicated) replicateLastResults(ctx, unreplicated.unconfirmed)
  assignRetries(ctx, pool)
  assignToOwnNodes(ctx, pool)
  // Buffered tasks must not use up the limit, beyond which every task is replicated.
  if (event.buffers && unreplicated && limit > 0)
    pool.leasesLeft = Math.min(pool.leasesLeft, limit / 2 - singles.length)
  assignNewTasks(ctx, pool, starter)
}

interface Trust {
  readonly trusted: ReadonlySet<NodeId>
  readonly reputable: EventOf<'assign'>['reputable']
}

interface UnreplicatedTasks {
  /** Whether some node could start an unreplicated task now. */
  canStart(): boolean
  /** The nodes whose unreplicated results need a confirmed later one. */
  readonly unconfirmed: Set<NodeId>
}

function prepareRound(
  ctx: StepContext,
  pool: Pool,
  trust: Trust,
  limit: number,
): { starter: TaskStarter; unreplicated: UnreplicatedTasks | undefined } {
  const { state } = ctx
  const { f, engines } = state.config
  const { trusted } = trust
  // Two engines need two nodes, f = 0 needs only one result anyway, and no task starts without capacity.
  const allowsSingles = engines !== 'diverse' && f > 0 && pool.withCapacity.length > 0
  const unreplicated = allowsSingles ? allowUnreplicatedTasks(ctx, pool, trust, limit) : undefined
  const isStaggered = ctx.verification.arbiter.runsTasks && shouldDeferLastReplica(state, pool.available)
  const replicated = isStaggered ? holdLastReplica(ctx, pool) : startTogether(ctx, pool)
  const starter: TaskStarter = {
    requiredNodes: (task) =>
      unreplicated?.canStart() || (allowsSingles && pool.withCapacity.some(pool.isLeftIdle))
        ? 1
        : replicated.requiredNodes(task),
    start(task) {
      replicated.start(task)
      if (ctx.verification.arbiter.runsTasks || holdersOf(state, task).some(({ id }) => trusted.has(id)))
        return
      // One person may control f+1 untrusted nodes, and no referee would notice.
      updateTask(ctx, task, { wanted: 2 * f + 1 })
      assignReplicas(ctx, pool, task, countMissingReplicas(state, task))
    },
  }
  return { starter, unreplicated }
}

/**
 * Nodes whose result may be accepted without a second replica. A node that has withheld a result is not among them, because a
 * cheater could notice a spot check by the late reveal request, and disconnect to avoid being caught.
 */
function trustedNodes(state: CoordinatorState, event: EventOf<'assign'>): ReadonlySet<NodeId> {
  const { nodes, referee } = state
  const required = referee.hasConspiracy ? CREDIBILITY.own : CREDIBILITY.unproven
  const suspects = Object.values(nodes).filter(
    (node) => node.isSecretive || credibilityOf(node) < required || isFaultySite(state, node.site),
  )
  const { trusted = new Set() } = event
  return suspects.length === 0 ? trusted : trusted.difference(new Set(suspects.map(({ id }) => id)))
}

/** Sets the pool's rules so that a task whose first replica goes to a trusted node gets no other. */
function allowUnreplicatedTasks(
  ctx: StepContext,
  pool: Pool,
  { trusted, reputable }: Trust,
  limit: number,
): UnreplicatedTasks {
  const { state } = ctx
  const singles = unreplicatedLeases(state)
  let count = singles.length
  const isQualified = (node: NodeId): boolean => trusted.has(node) && reputable?.has(node) !== false
  const unconfirmed = new Set<NodeId>()
  for (const lease of singles)
    if (lease.stage === 'revealed' && !hasLaterConfirmations(state, lease)) unconfirmed.add(lease.node)
  const recent = state.leases.values().filter((lease) => !isAnswerStale(ctx, lease))
  const rules = limitUntrustedNodes(recent, isQualified)
  pool.rules = {
    ...rules,
    // The replica's result can also confirm the node's earlier unreplicated results.
    voterCost: (node) => (unconfirmed.has(node) ? 0 : rules.voterCost(node)),
    onChosen(task, { id, node }, isFirst) {
      unconfirmed.delete(node)
      if (!isFirst || !isQualified(node) || count >= limit) return false
      count++
      updateTask(ctx, task, { replication: { kind: 'single', lease: id }, wanted: 1 })
      return true
    },
  }
  return { unconfirmed, canStart: () => count < limit && pool.withCapacity.some(({ id }) => isQualified(id)) }
}

/**
 * Adds replicas to the last tasks that idle nodes computed alone. An unreplicated result is normally accepted when other nodes
 * confirm later results of its node, but an idle node returns no later results.
 */
function replicateLastResults(ctx: StepContext, unconfirmed: Set<NodeId>): void {
  for (const index of tasksToSpotCheck(ctx.state, ctx.now)) {
    const node = ctx.state.leases.get(soleLeaseOf(ctx.state.tasks[index]) as LeaseId)?.node
    if (node !== undefined) unconfirmed.delete(node)
    replicateTask(ctx, index)
  }
}

/** Adds replicas to a task that had been assigned to a single trusted node. */
function replicateTask(ctx: StepContext, index: number): void {
  const task = ctx.state.tasks[index]
  if (task?.status !== 'open') return
  requireQuorum(ctx, task)
  evaluateTask(ctx, index)
}

/** Records that a node's result was confirmed. Accepts its earlier unreplicated results that now have enough confirmations. */
function confirmEarlierResults(ctx: StepContext, right: LeaseRecord): void {
  if (ctx.state.nodes[right.node]?.accused) return
  recordConfirmation(ctx, right)
  const isConfirmed = (lease: LeaseRecord): boolean =>
    soleLeaseOf(ctx.state.tasks[lease.task]) === lease.id &&
    hasLaterConfirmations(ctx.state, lease, REQUIRED_CONFIRMATIONS)
  acceptUnreplicatedResults(ctx, ctx.state.leases.ofNode(right.node).filter(isConfirmed))
}
