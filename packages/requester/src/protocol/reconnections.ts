import type { NodeId } from '@askee/core'

/** The nodes that a requester expects to reconnect after its restart or sleep. Messages to them wait, so that it does not dial them all. */
export class PendingReconnections {
  readonly #pending = new Map<NodeId, PromiseWithResolvers<void>>()

  add(node: NodeId): void {
    if (!this.has(node)) this.#pending.set(node, Promise.withResolvers())
  }

  has(node: NodeId): boolean {
    return this.#pending.has(node)
  }

  nodes(): NodeId[] {
    return [...this.#pending.keys()]
  }

  /** Resolves when the node is no longer expected. Undefined if it is not expected now. */
  wait(node: NodeId): Promise<void> | undefined {
    return this.#pending.get(node)?.promise
  }

  /** Ends the wait for a node, and returns whether it was expected. */
  delete(node: NodeId): boolean {
    this.#pending.get(node)?.resolve()
    return this.#pending.delete(node)
  }
}
