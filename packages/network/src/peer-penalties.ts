import { BoundedMap, type Clock, type Logger, type NodeId } from '@askee/core'
import {
  MAX_BLOCKED_PEERS,
  PEER_BAN_MS,
  PENALTY_BAN_THRESHOLD,
  PENALTY_DECAY_PER_SECOND,
} from './defaults.ts'

/** Tracks penalty points per peer in a leaky bucket. A peer that reaches the limit is disconnected and temporarily blocked. */
export class PeerPenalties {
  readonly #clock: Clock
  readonly #logger: Logger
  readonly #points = new BoundedMap<NodeId, { points: number; at: number }>(MAX_BLOCKED_PEERS)
  readonly #blockedUntil = new BoundedMap<NodeId, number>(MAX_BLOCKED_PEERS)
  #disconnect: (peer: NodeId) => void = () => {}

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  /** Sets the function that disconnects a blocked peer. */
  onBlock(disconnect: (peer: NodeId) => void): void {
    this.#disconnect = disconnect
  }

  /** Adds penalty points to a peer. A peer that reaches `PENALTY_BAN_THRESHOLD` is disconnected and blocked. */
  penalize(peer: NodeId, points: number, reason: string): void {
    const now = this.#clock.monotonic()
    const current = this.#points.get(peer) ?? { points: 0, at: now }
    current.points =
      Math.max(0, current.points - ((now - current.at) / 1000) * PENALTY_DECAY_PER_SECOND) + points
    current.at = now
    this.#points.set(peer, current)
    if (current.points < PENALTY_BAN_THRESHOLD || this.isBlocked(peer)) return
    this.#points.delete(peer)
    this.#blockedUntil.set(peer, now + PEER_BAN_MS)
    this.#logger.warn({ peer, reason }, 'peer blocked for its offences')
    this.#disconnect(peer)
  }

  isBlocked(peer: NodeId): boolean {
    const until = this.#blockedUntil.get(peer)
    if (until === undefined) return false
    if (until > this.#clock.monotonic()) return true
    this.#blockedUntil.delete(peer)
    return false
  }
}
