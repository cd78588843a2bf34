/** A WebRTC connection. Its byte counters reset when it closes. */
export interface ConnectionByteCounters {
  bytesSent(): number
  bytesReceived(): number
}

/** Counts the bytes sent and received by all WebRTC connections of a node since it started. */
export class WebRTCTrafficCounter {
  readonly #open = new Map<ConnectionByteCounters, number>()
  #ended = 0

  /** The number of connections that are open or being opened. */
  get open(): number {
    return this.#open.size
  }

  begin(connection: ConnectionByteCounters): void {
    this.#open.set(connection, 0)
  }

  /** Records the connection's final count. Call it before the connection closes. */
  end(connection: ConnectionByteCounters): void {
    this.#ended += this.#count(connection)
    this.#open.delete(connection)
  }

  bytes(): number {
    return [...this.#open.keys()].reduce((sum, connection) => sum + this.#count(connection), this.#ended)
  }

  /** Returns the highest count seen, because a connection closed by the peer reports 0. */
  #count(connection: ConnectionByteCounters): number {
    const before = this.#open.get(connection)
    if (before === undefined) return 0
    const now = Math.max(before, connection.bytesSent() + connection.bytesReceived())
    this.#open.set(connection, now)
    return now
  }
}
