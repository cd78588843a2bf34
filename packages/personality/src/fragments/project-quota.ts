import { AskeeError, type NodeId } from '@askee/core'

/** How many volunteers a project has room for, even if each of them uses its whole share. */
const PROJECT_CAPACITY = 1000
/** A project's memory for its volunteers' core fragments. The terms state it. */
export const MAX_PROJECT_FRAGMENT_BYTES = 4 * 1024 * 1024
/** A project's quota on disk for its volunteers' lasting fragments. The terms state it. */
export const MAX_PROJECT_LASTING_BYTES = 32 * 1024 * 1024

/** The project that this node runs. */
export interface FragmentProject {
  /** Whether the project stores fragments at all, or those of this node. */
  admits(node?: NodeId): boolean
  /** Whether the node was invited or has worked. An open project also admits any stranger. */
  knows(node: NodeId): boolean
}

interface Charge {
  readonly sender: NodeId
  readonly bytes: number
}

const sumOf = (sizes?: ReadonlyMap<string, number>): number =>
  [...(sizes?.values() ?? [])].reduce((sum, size) => sum + size, 0)

/** Divides a project's space. A volunteer may exceed its share, but loses the excess to others when the space is full. */
export class ProjectQuota {
  readonly #maxBytes: number
  readonly #charges = new Map<string, Charge>()
  /** Each sender's sizes by key, least recently stored first. */
  readonly #senders = new Map<NodeId, Map<string, number>>()
  #bytes = 0

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  get bytes(): number {
    return this.#bytes
  }

  keysOf(sender: NodeId): string[] {
    return [...(this.#senders.get(sender)?.keys() ?? [])]
  }

  /**
   * Returns the keys that must be evicted before a fragment is added.
   * @param replaced keys that are evicted in any case
   * @throws AskeeError `fragments/full`
   */
  plan(
    key: string,
    { sender, bytes }: Charge,
    project: FragmentProject,
    replaced: readonly string[] = [],
  ): string[] {
    const share = this.#maxBytes / PROJECT_CAPACITY
    const evicted = new Set<string>()
    let total = this.#bytes + bytes - (this.#charges.get(key)?.bytes ?? 0)
    const evict = (other: string): void => {
      if (other === key || evicted.has(other)) return
      evicted.add(other)
      total -= this.#charges.get(other)?.bytes ?? 0
    }
    for (const other of replaced) evict(other)
    if (total > this.#maxBytes && project.knows(sender)) {
      for (const other of this.#evictable(key, { sender, bytes }, project)) {
        evict(other)
        if (total <= this.#maxBytes) break
      }
    }
    if (bytes > share || total > this.#maxBytes)
      throw new AskeeError('fragments/full', 'there is no room for more fragments')
    return [...evicted]
  }

  /** Strangers' fragments, and then the excess of the senders that would still use more than this one, largest user first. */
  *#evictable(key: string, { sender, bytes }: Charge, project: FragmentProject): Generator<string> {
    for (const [other, charge] of this.#charges) if (!project.knows(charge.sender)) yield other
    const own = this.#senders.get(sender)
    const limit = Math.max(this.#maxBytes / PROJECT_CAPACITY, sumOf(own) - (own?.get(key) ?? 0) + bytes)
    const users = [...this.#senders.values()]
      .filter((sizes) => sizes !== own)
      .map((sizes) => ({ sizes, used: sumOf(sizes) }))
    for (const user of users.sort((a, b) => b.used - a.used)) {
      for (const [other, size] of user.sizes) {
        if (user.used <= limit) break
        user.used -= size
        yield other
      }
    }
  }

  add(key: string, charge: Charge): void {
    this.delete(key)
    this.#charges.set(key, charge)
    this.#senders.set(charge.sender, (this.#senders.get(charge.sender) ?? new Map()).set(key, charge.bytes))
    this.#bytes += charge.bytes
  }

  delete(key: string): void {
    const charge = this.#charges.get(key)
    if (charge === undefined) return
    this.#charges.delete(key)
    this.#bytes -= charge.bytes
    const own = this.#senders.get(charge.sender)
    own?.delete(key)
    if (own?.size === 0) this.#senders.delete(charge.sender)
  }
}
