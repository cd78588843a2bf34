import { getOrInsert } from '@askee/core'

export interface ConnectionLimits {
  readonly perAddress: number
  readonly total: number
}

interface Connection {
  destroy(): void
}

/**
 * Limits open connections. An address at its limit is refused. At the total limit, the address with the most connections loses
 * its oldest, so that a few addresses cannot shut out all others.
 */
export class ConnectionLimiter {
  readonly #limits: ConnectionLimits
  /** The connections of each address, oldest first. */
  readonly #byAddress = new Map<string, Set<Connection>>()
  #total = 0

  constructor(limits: ConnectionLimits) {
    this.#limits = limits
  }

  /** Counts a new connection, or destroys it. Returns an idempotent function that stops counting it. */
  admit(address: string, connection: Connection): () => void {
    if ((this.#byAddress.get(address)?.size ?? 0) >= this.#limits.perAddress) connection.destroy()
    else {
      getOrInsert(this.#byAddress, address, () => new Set()).add(connection)
      if (++this.#total > this.#limits.total) this.#evict()
    }
    return () => this.#release(address, connection)
  }

  #evict(): void {
    const [address, connections] = this.#byAddress
      .entries()
      .reduce((largest, entry) => (entry[1].size > largest[1].size ? entry : largest))
    const oldest = connections.values().next().value as Connection
    this.#release(address, oldest)
    oldest.destroy()
  }

  #release(address: string, connection: Connection): void {
    const connections = this.#byAddress.get(address)
    if (!connections?.delete(connection)) return
    this.#total--
    if (connections.size === 0) this.#byAddress.delete(address)
  }
}
