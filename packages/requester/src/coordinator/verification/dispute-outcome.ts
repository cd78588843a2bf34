import { handleLostLease, settleLease } from '../leases/leases.ts'
import type { StepContext } from '../state/context.ts'
import type { EventOf } from '../state/events.ts'
import type { LeaseRecord } from '../state/state.ts'
import { disputingLeasesOf, NO_DISPUTE } from '../state/task.ts'
import { updateNode, updateTask } from '../state/updates.ts'
import { accuseNode, evaluateTask } from './decision.ts'

/**
 * Applies a dispute's outcome. Accuses each node that a fraud proof convicts. In a campaign without a referee, also drops the
 * leases of nodes that did not respond.
 */
export function endDispute(ctx: StepContext, event: EventOf<'disputed'>): void {
  const task = ctx.state.tasks[event.task]
  // The task may have been decided meanwhile, or be in a dispute between other leases.
  if (task?.status !== 'open' || disputingLeasesOf(task)?.toString() !== event.leases.toString()) return
  // With a referee, a silent node's answer still counts: it may be the honest one, whose owner has returned.
  const isRefereed = ctx.verification.arbiter.runsTasks
  const isInconclusive = event.guilty.length === 0 && (isRefereed || event.silent.length === 0)
  updateTask(ctx, task, { dispute: isInconclusive ? { kind: 'inconclusive' } : NO_DISPUTE })
  const touched = new Set([event.task])
  for (const { lease: id, reason } of event.silent) {
    const lease = ctx.state.leases.get(id)
    if (lease === undefined) continue
    for (const index of endDisputesOf(ctx, lease.node)) touched.add(index)
    if (!isRefereed) handleLostLease(ctx, lease, reason)
  }
  for (const { lease: id, proof } of event.guilty) {
    const lease = ctx.state.leases.get(id)
    const node = lease && ctx.state.nodes[lease.node]
    if (lease === undefined || node === undefined) continue
    ctx.effects.push({ type: 'judged', node: lease.node, verdict: 'dissented' })
    accuseNode(ctx, lease, 'wrong-result', [], proof)
    settleLease(ctx, lease, 'rejected')
    updateNode(ctx, node, { isProven: true })
    for (const other of ctx.state.leases.ofNode(node.id)) touched.add(other.task)
  }
  for (const index of touched) evaluateTask(ctx, index)
}

/** Ends an unresponsive node's disputes and excludes it from new ones. Returns the affected tasks. */
function endDisputesOf(ctx: StepContext, id: LeaseRecord['node']): number[] {
  const node = ctx.state.nodes[id]
  if (node?.features !== undefined)
    updateNode(ctx, node, { features: node.features.filter((feature) => feature !== 'disputes') })
  return ctx.state.leases.ofNode(id).flatMap((lease) => {
    const task = ctx.state.tasks[lease.task]
    if (task?.status !== 'open' || task.dispute.kind !== 'running') return []
    updateTask(ctx, task, { dispute: NO_DISPUTE })
    return [lease.task]
  })
}
