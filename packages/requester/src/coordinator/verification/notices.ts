import { sha256 } from '@askee/core'
import { issueLease } from '../leases/leases.ts'
import { canTakeTaskNow, isNodeAvailable } from '../leases/pool.ts'
import type { StepContext } from '../state/context.ts'
import { SeededIdGenerator } from '../state/entropy.ts'
import type { EventOf } from '../state/events.ts'
import type { NodeRecord } from '../state/state.ts'
import type { TaskRecord } from '../state/task.ts'
import { updateNode, updateReferee } from '../state/updates.ts'
import type { Leases } from '../state/votes.ts'

/** Zone notices cause at most one extra audit for this many started tasks, however many nodes they name. */
const TASKS_PER_EXTRA_AUDIT = 20

/** Probes the nodes that a followed requester has quarantined. */
export function probeQuarantinedNodes(ctx: StepContext, { notices }: EventOf<'assign'>): void {
  for (const id of notices ? ctx.state.present : [])
    if (notices?.onProbation.has(id)) probe(ctx, ctx.state.nodes[id] as NodeRecord)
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

/**
 * Draws an extra audit for the first result of each watched node, and for half of its later ones, while the budget lasts. These
 * audits are no random sample of all results, so they do not count toward the bound on wrong results.
 */
export function drawExtraAudit(ctx: StepContext, votes: Leases): boolean {
  const { nodes, referee, nextFresh, config } = ctx.state
  const { extraAudits = 0 } = referee
  const watched = votes.filter(({ node }) => nodes[node]?.isWatched)
  if (watched[0] === undefined) return false
  const unaudited = watched.map(({ node }) => nodes[node] as NodeRecord).filter((node) => !node.hasExtraAudit)
  // Later results leave one audit for the next node that a notice names.
  const reserve = unaudited.length > 0 ? 0 : 1
  if ((extraAudits + reserve) * TASKS_PER_EXTRA_AUDIT >= nextFresh) return false
  if (reserve > 0 && sha256(`${config.referee?.secret}/watch/${watched[0].id}`).readUInt8(0) % 2 === 0)
    return false
  for (const node of unaudited) updateNode(ctx, node, { hasExtraAudit: true })
  updateReferee(ctx, { extraAudits: extraAudits + 1 })
  return true
}
