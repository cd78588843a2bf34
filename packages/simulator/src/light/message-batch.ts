import type { Fuel, NodeId } from '@askee/core'
import type { CoordinatorEffect, CoordinatorState } from '@askee/requester/machines'
import type { Message } from '../shared/world.ts'

/** Batches the effects of one coordinator step into at most one message of each type for each node. */
export function* batchMessages(
  { config: { campaign, deadline }, tasks, leases }: CoordinatorState,
  effects: readonly CoordinatorEffect[],
): Iterable<readonly [NodeId, Message]> {
  const sent = effects.filter(
    (one) => one.type === 'assign' || one.type === 'reveal' || one.type === 'recall' || one.type === 'settle',
  )
  for (const [node, batch] of Map.groupBy(sent, ({ node }) => node)) {
    const assignments = batch.filter((effect) => effect.type === 'assign')
    const assigned = assignments.map(({ lease, task, expiresIn }) => {
      const agreed = leases.get(lease)?.isAuditor ? undefined : tasks[task]?.checkpoints.agreed
      return {
        lease,
        task,
        expiresIn,
        ...(agreed && { checkpoint: { ...agreed, fuel: BigInt(agreed.fuel) } }),
      }
    })
    const settlements = batch
      .filter((effect) => effect.type === 'settle')
      .map(({ lease, outcome, credit, receipt }) => ({
        lease,
        outcome,
        credit: BigInt(credit) as Fuel,
        receipt,
      }))
    const [first] = assignments
    if (first) yield [node, { type: 'assign', campaign, consent: first.consent, deadline, leases: assigned }]
    for (const type of ['reveal', 'recall'] as const) {
      const asked = batch.filter((effect) => effect.type === type).map(({ lease }) => lease)
      if (asked.length > 0) yield [node, { type, campaign, leases: asked }]
    }
    if (settlements.length > 0) yield [node, { type: 'settle', campaign, settlements }]
  }
}
