import type { CoordinatorEffect, CoordinatorState } from '@askee/compute/machines'
import type { NodeId } from '@askee/core'
import type { Message } from './world.ts'

type Of<Type extends Message['type']> = Message & { readonly type: Type }
type Writable<T> = { -readonly [Key in keyof T]: T[Key] extends readonly (infer Item)[] ? Item[] : T[Key] }

interface Lanes {
  assign?: Writable<Of<'assign'>>
  reveal?: Writable<Of<'reveal'>>
  settle?: Writable<Of<'settle'>>
}

/** Batches the effects of one coordinator step into messages for each node. */
export class MessageBatch {
  readonly #state: CoordinatorState
  readonly #nodes = new Map<NodeId, Lanes>()

  constructor(state: CoordinatorState) {
    this.#state = state
  }

  add(effect: CoordinatorEffect): void {
    const { config, tasks, leases } = this.#state
    const { campaign, deadline } = config
    if (effect.type === 'assign') {
      const { consent, lease, task, expiresIn } = effect
      const lanes = this.#lanes(effect.node)
      lanes.assign ??= { type: 'assign', campaign, consent, deadline, leases: [] }
      const agreed = leases.get(lease)?.isAuditor ? undefined : tasks[task]?.agreedCheckpoint
      const checkpoint = agreed && { ...agreed, fuel: BigInt(agreed.fuel) }
      lanes.assign.leases.push({ lease, task, expiresIn, ...(checkpoint && { checkpoint }) })
    } else if (effect.type === 'reveal') {
      const lanes = this.#lanes(effect.node)
      lanes.reveal ??= { type: 'reveal', campaign, leases: [] }
      lanes.reveal.leases.push(effect.lease)
    } else if (effect.type === 'settle') {
      const { lease, outcome, credit, receipt } = effect
      const lanes = this.#lanes(effect.node)
      lanes.settle ??= { type: 'settle', campaign, settlements: [] }
      lanes.settle.settlements.push({ lease, outcome, credit: BigInt(credit) as never, receipt })
    }
  }

  *messages(): Iterable<readonly [NodeId, Message]> {
    for (const [node, { assign, reveal, settle }] of this.#nodes) {
      if (assign !== undefined) yield [node, assign]
      if (reveal !== undefined) yield [node, reveal]
      if (settle !== undefined) yield [node, settle]
    }
  }

  #lanes(node: NodeId): Lanes {
    const lanes = this.#nodes.get(node) ?? {}
    this.#nodes.set(node, lanes)
    return lanes
  }
}
