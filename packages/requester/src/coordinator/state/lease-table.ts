import { getOrInsert, type LeaseId, type NodeId } from '@askee/core'

/** Leases by id, with an index by node. */
export class LeaseTable<Lease extends { readonly node: NodeId }> extends Map<LeaseId, Lease> {
  readonly #byNode = new Map<NodeId, Map<LeaseId, Lease>>()

  /** Returns the node's leases, oldest first, without visiting those of other nodes. */
  ofNode(node: NodeId): Lease[] {
    return [...(this.#byNode.get(node)?.values() ?? [])]
  }

  override set(id: LeaseId, lease: Lease): this {
    getOrInsert(this.#byNode, lease.node, () => new Map()).set(id, lease)
    return super.set(id, lease)
  }

  override delete(id: LeaseId): boolean {
    const lease = this.get(id)
    if (lease === undefined) return false
    const own = this.#byNode.get(lease.node)
    own?.delete(id)
    if (own?.size === 0) this.#byNode.delete(lease.node)
    return super.delete(id)
  }
}

export type ReadonlyLeaseTable<Lease extends { readonly node: NodeId }> = ReadonlyMap<LeaseId, Lease> &
  Pick<LeaseTable<Lease>, 'ofNode'>
