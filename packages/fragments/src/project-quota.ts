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

/** Divides a project's space among its volunteers. A fragment replaces only its sender's, or a stranger's if the space is full. */
export class ProjectQuota {
  readonly #maxBytes: number
  readonly #maxPerSender: number
  readonly #charges = new Map<string, Charge>()
  /** Each sender's sizes by key, least recently stored first. */
  readonly #senders = new Map<NodeId, Map<string, number>>()
  #bytes = 0

  constructor(maxBytes: number, maxPerSender: number) {
    this.#maxBytes = maxBytes
    this.#maxPerSender = maxPerSender
  }

  get bytes(): number {
    return this.#bytes
  }

  /**
   * Returns the keys that must be evicted before a fragment is added.
   * @throws AskeeError `fragments/full`
   */
  plan(key: string, { sender, bytes }: Charge, project: FragmentProject): string[] {
    const evicted: string[] = []
    let total = this.#bytes + bytes - (this.#charges.get(key)?.bytes ?? 0)
    const share = this.#maxBytes / PROJECT_CAPACITY
    let used = bytes
    const own = [...(this.#senders.get(sender) ?? [])].filter(([other]) => other !== key).reverse()
    for (const [index, [other, size]] of own.entries()) {
      used += size
      if (used <= share && index + 1 < this.#maxPerSender) continue
      evicted.push(other)
      total -= size
    }
    if (total > this.#maxBytes && project.knows(sender)) {
      for (const [other, charge] of this.#charges) {
        if (total <= this.#maxBytes) break
        if (other === key || project.knows(charge.sender)) continue
        evicted.push(other)
        total -= charge.bytes
      }
    }
    if (bytes > share || total > this.#maxBytes)
      throw new AskeeError('fragments/full', 'there is no room for more fragments')
    return evicted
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
