import { type Clock, systemClock } from '@askee/core'
import { SECOND } from '@askee/core/units'

// The library counts only payload. These figures for the rest are from packet captures between two agents.
/** ICE's consent checks and SCTP's heartbeats. */
const IDLE_BYTES_PER_SECOND = 150
/** Opening a data channel, agreeing on its protocol, and closing it. */
const BYTES_PER_CHANNEL = 7000
/** Packet headers and acknowledgements. */
const PAYLOAD_FACTOR = 1.15

/** A WebRTC connection. Its byte counters reset when it closes. */
export interface ConnectionByteCounters {
  bytesSent(): number
  bytesReceived(): number
}

interface Usage {
  readonly since: number
  payload: number
}

/** Estimates the bytes that all WebRTC connections of a node have put on its line since it started. */
export class WebRTCTrafficCounter {
  readonly #open = new Map<ConnectionByteCounters, Usage>()
  readonly #clock: Clock
  #settled = 0

  constructor(clock: Clock = systemClock) {
    this.#clock = clock
  }

  /** The number of connections that are open or being opened. */
  get open(): number {
    return this.#open.size
  }

  begin(connection: ConnectionByteCounters): void {
    this.#open.set(connection, { since: this.#clock.monotonic(), payload: 0 })
  }

  addChannel(): void {
    this.#settled += BYTES_PER_CHANNEL
  }

  /** Records the connection's final count. Call it before the connection closes. */
  end(connection: ConnectionByteCounters): void {
    this.#settled += this.#count(connection)
    this.#open.delete(connection)
  }

  bytes(): number {
    return [...this.#open.keys()].reduce((sum, connection) => sum + this.#count(connection), this.#settled)
  }

  #count(connection: ConnectionByteCounters): number {
    const usage = this.#open.get(connection)
    if (usage === undefined) return 0
    // A connection that the peer has closed reports 0.
    usage.payload = Math.max(usage.payload, connection.bytesSent() + connection.bytesReceived())
    const seconds = (this.#clock.monotonic() - usage.since) / SECOND
    return Math.round(PAYLOAD_FACTOR * usage.payload + IDLE_BYTES_PER_SECOND * seconds)
  }
}
