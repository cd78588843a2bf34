import type { Mesh, Milliseconds } from '@askee/core'
import {
  CONNECTION_NOTICE_TIMEOUT_MS,
  FULL_WARNING_INTERVAL_MS,
  MAX_PEERS_ON_PROBATION,
} from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import type { ConnectedPeer, ConnectedPeers } from './connected-peers.ts'
import { type ConnectionLimit, type ConnectionStats, idleConnectionStats } from './limit.ts'
import { FULL_PROTOCOL } from './protocols.ts'

/** The priority of a peer on a full node. `probation` is an unknown peer that has not yet had the time to offer work. */
const RANKS = { none: 0, reserved: 1, probation: 2, relaying: 3, dormant: 4, known: 5, pinned: 6 } as const

export interface ConnectionEvictorComponents
  extends MeshParts<'libp2p' | 'clock' | 'logger'>,
    Pick<Mesh, 'request'> {
  readonly peers: ConnectedPeers
}

export interface ConnectionEvictorInit extends ConnectionLimit {
  readonly probation: Milliseconds
}

interface RankedPeer {
  readonly peer: ConnectedPeer
  readonly rank: number
  /** Orders the peers of one rank. The highest is evicted first. */
  readonly order: number
}

/**
 * Enforces the connection limit. A full node still accepts connections, because it learns only after the handshake whether a
 * peer is a volunteer. It then disconnects the peers of the lowest rank, and notifies them of the reason.
 */
export class ConnectionEvictor {
  readonly #components: ConnectionEvictorComponents
  readonly #init: ConnectionEvictorInit
  readonly #leaving = new WeakSet<ConnectedPeer>()
  #refused = 0
  #lastRefusedAt: number | null = null
  #nextWarning = Number.NEGATIVE_INFINITY

  constructor(components: ConnectionEvictorComponents, init: ConnectionEvictorInit) {
    this.#components = components
    this.#init = init
  }

  stats(): ConnectionStats {
    return {
      ...idleConnectionStats(this.#init),
      open: this.#components.peers.size,
      refused: this.#refused,
      lastRefusedAt: this.#lastRefusedAt,
    }
  }

  /** Disconnects the peers above the limit, except for those on probation. Returns whether the node is above the limit. */
  enforce(): boolean {
    const { limit } = this.#init
    if (this.#components.peers.size <= limit) return false
    const newSince = this.#components.clock.monotonic() - this.#init.probation
    const ranked = this.#rank(newSince)
    // Probation is pointless if every place is held by a peer that a volunteer could not displace.
    const hasDisplaceable = (ranked[limit - 1]?.rank ?? RANKS.none) < RANKS.known
    let probationPlaces = hasDisplaceable ? Math.min(limit, MAX_PEERS_ON_PROBATION) : 0
    for (const { peer, rank } of ranked.slice(limit)) {
      if (peer.since >= newSince && rank < RANKS.known && probationPlaces > 0) probationPlaces--
      else if (rank !== RANKS.pinned) void this.#evict(peer)
    }
    return true
  }

  /** Returns the peers, beginning with those that most deserve a place. */
  #rank(newSince: number): RankedPeer[] {
    const { peers } = this.#components
    const newcomersBySource = new Map<string, number>()
    const rankOf = (peer: ConnectedPeer, age: number): RankedPeer => {
      const role = peers.roleOf(peer)
      // A requester has a circuit for each volunteer, and all of them depend on it.
      if (role === 'relaying') return { peer, rank: RANKS.relaying, order: -peers.countCircuits(peer) }
      if (RANKS[role] > RANKS.probation) return { peer, rank: RANKS[role], order: -age }
      if (peer.since < newSince) return { peer, rank: RANKS[role], order: peers.idleTime(peer) }
      // A flood from one address displaces only its own connections.
      const order = (newcomersBySource.get(peer.source) ?? 0) + 1
      newcomersBySource.set(peer.source, order)
      return { peer, rank: RANKS.probation, order }
    }
    return peers
      .list()
      .reverse()
      .filter((peer) => !this.#leaving.has(peer))
      .map(rankOf)
      .sort((a, b) => b.rank - a.rank || a.order - b.order || a.peer.since - b.peer.since)
  }

  async #evict(peer: ConnectedPeer): Promise<void> {
    const { libp2p, clock, logger, request } = this.#components
    this.#leaving.add(peer)
    this.#refused++
    this.#lastRefusedAt = clock.now()
    if (clock.monotonic() >= this.#nextWarning) {
      this.#nextWarning = clock.monotonic() + FULL_WARNING_INTERVAL_MS
      const { limit, refused, remedy } = this.stats()
      logger.warn({ limit, refused }, `this computer is full and turns peers away. ${remedy}`)
    }
    const options = { timeout: CONNECTION_NOTICE_TIMEOUT_MS, maxResponseBytes: 0 }
    await request(peer.node, FULL_PROTOCOL, new Uint8Array(0), options).catch(() => undefined)
    await libp2p.hangUp(peer.id).catch(() => undefined)
  }
}
