import { sha256 } from '@askee/core'
import type { StepContext } from './context.ts'
import { SeededIdGenerator } from './entropy.ts'
import type { EventOf } from './events.ts'
import { issueLease } from './leases.ts'
import { canTakeTaskNow, isNodeAvailable } from './pool.ts'
import type { CoordinatorState, LeaseRecord, NodeRecord } from './state.ts'
import type { TaskRecord } from './task.ts'
import { updateNode, updateReferee } from './updates.ts'
import type { Leases } from './votes.ts'

/** Zone notices cause at most one extra audit for this many started tasks, however many nodes they name. */
const TASKS_PER_EXTRA_AUDIT = 20

/** Marks the nodes that notices name, probes those on probation, and readmits those that have passed. */
export function applyNotices(ctx: StepContext, { notices, stopped }: EventOf<'assign'>): void {
  if (notices === undefined) return
  for (const id of ctx.state.present) {
    const node = ctx.state.nodes[id] as NodeRecord
    const isWatched = notices.watched.has(id) || undefined
    if (node.isWatched !== isWatched) updateNode(ctx, node, { isWatched })
    const isReadmitted = notices.readmitted.has(id) || undefined
    if (node.isReadmitted !== isReadmitted) updateNode(ctx, node, { isReadmitted })
    if (!node.isStopped) continue
    if (notices.onProbation.has(id)) probe(ctx, node)
    else if (!stopped?.has(id)) updateNode(ctx, node, { isStopped: undefined })
  }
}

/** Gives the node the referee's latest task, until it has answered. Its answer is never a vote, so it cannot make a result wrong. */
function probe(ctx: StepContext, node: NodeRecord): void {
  const { state, now } = ctx
  const { probeTask } = state.referee
  if (probeTask === undefined || probeTask === node.lastProbe || state.leases.ofNode(node.id).length > 0)
    return
  const { isStopped: _, ...readmitted } = node
  if (state.isHeld || state.open === 0 || !isNodeAvailable(state, readmitted, now)) return
  const task = state.tasks[probeTask] as TaskRecord
  if (!canTakeTaskNow(ctx, task, node.id)) return
  const id = new SeededIdGenerator(`${state.config.referee?.secret}/probation/${node.id}/${now}`).leaseId()
  issueLease(ctx, id, task, node, { isAuditor: true, isProbe: true })
}

/** A liar can recognize probes, so nodes that passed them may not decide a result among themselves. */
export function areAllReadmitted(
  nodes: CoordinatorState['nodes'],
  voters: readonly Pick<LeaseRecord, 'node'>[],
): boolean {
  return voters.length > 0 && voters.every(({ node }) => nodes[node]?.isReadmitted)
}

/**
 * Draws an extra audit for half of the results of watched nodes, while the budget lasts. These audits are no random sample of
 * all results, so they do not count toward the bound on wrong results.
 */
export function drawExtraAudit(ctx: StepContext, votes: Leases): boolean {
  const { nodes, referee, nextFresh, config } = ctx.state
  const { extraAudits = 0 } = referee
  const watched = votes.find(({ node }) => nodes[node]?.isWatched)
  if (watched === undefined || extraAudits * TASKS_PER_EXTRA_AUDIT >= nextFresh) return false
  if (sha256(`${config.referee?.secret}/watch/${watched.id}`).readUInt8(0) % 2 === 0) return false
  updateReferee(ctx, { extraAudits: extraAudits + 1 })
  return true
}
