import { errorCode, type Mesh, type Milliseconds, type NodeId } from '@askee/core'
import {
  CONNECTION_NOTICE_TIMEOUT_MS,
  CROWDED_SPARE_PEERS,
  MAX_CONCURRENT_RELEASES,
  MIN_PEERS_AFTER_RELEASE,
  RELEASE_PERIODS,
  TARGET_SPARE_PEERS,
} from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import type { ConnectedPeer, ConnectedPeers } from './connected-peers.ts'
import { RELEASE_PROTOCOL, RELEASE_REQUESTS, RELEASE_RESPONSES } from './protocols.ts'

export interface ConnectionTrimmerComponents extends MeshParts<'libp2p' | 'clock'>, Pick<Mesh, 'request'> {
  readonly peers: ConnectedPeers
  /** Called for a peer whose connection is closed by agreement, and that must not be redialled soon. */
  readonly onReleased: (peer: NodeId) => void
}

export interface ConnectionTrimmerInit {
  readonly minimumPeers: number
  /** The unit of `RELEASE_PERIODS`. */
  readonly period: Milliseconds
}

/**
 * Closes idle connections to spare peers, which are those that neither end needs for anything but gossip. A few plain ones
 * stay open for that. Those to peers behind routers all close, because a relayed one carries no gossip and WebRTC is never silent.
 *
 * A node does not know whether it is somebody's requester, relay or bootstrap peer, so it asks the peer before it closes a
 * connection. Both ends then know that the connection was not lost, and neither redials.
 */
export class ConnectionTrimmer {
  readonly #components: ConnectionTrimmerComponents
  readonly #init: ConnectionTrimmerInit
  /** Peers that declined a release, and the monotonic time before which they are not asked again. */
  readonly #declined = new WeakMap<ConnectedPeer, { readonly until: number; readonly isNeeded: boolean }>()
  readonly #releasing = new Set<ConnectedPeer>()

  constructor(components: ConnectionTrimmerComponents, init: ConnectionTrimmerInit) {
    this.#components = components
    this.#init = init
  }

  /** Starts releasing the surplus, newest first, so that the gossip mesh stays as it is. Returns whether the node is crowded. */
  trim(): boolean {
    const { peers, clock } = this.#components
    const { minimumPeers, period } = this.#init
    const now = clock.monotonic()
    const declineOf = (peer: ConnectedPeer) => {
      const decline = this.#declined.get(peer)
      return decline !== undefined && now < decline.until ? decline : undefined
    }
    const spare = peers
      .list()
      .filter((peer) => !(declineOf(peer)?.isNeeded || this.#releasing.has(peer)))
      .filter((peer) => peers.roleOf(peer) === 'none')
    let remaining = spare.length
    for (const peer of spare.reverse()) {
      if (this.#releasing.size >= MAX_CONCURRENT_RELEASES) break
      const isBehindRouter = peers.isBehindRouter(peer)
      if (!isBehindRouter && remaining <= Math.max(TARGET_SPARE_PEERS, minimumPeers)) continue
      const isCrowded = remaining > CROWDED_SPARE_PEERS
      const idleTime = period * (isCrowded ? RELEASE_PERIODS.idleWhenCrowded : RELEASE_PERIODS.idle)
      if (declineOf(peer) !== undefined || peers.idleTime(peer) < idleTime) continue
      remaining--
      this.#releasing.add(peer)
      void this.#release(peer, isCrowded || isBehindRouter).finally(() => this.#releasing.delete(peer))
    }
    return spare.length > CROWDED_SPARE_PEERS
  }

  /** Answers a peer's request to close the connection. */
  answer(from: NodeId, request: Uint8Array): Uint8Array {
    const response = this.#decide(from, request[0] === RELEASE_REQUESTS.crowded)
    if (response === 'agreed') this.#components.onReleased(from)
    return Uint8Array.of(RELEASE_RESPONSES[response])
  }

  #decide(from: NodeId, isCrowded: boolean): keyof typeof RELEASE_RESPONSES {
    const { peers } = this.#components
    const peer = peers.get(from)
    if (peer === undefined) return 'agreed'
    if (peers.roleOf(peer) !== 'none') return 'needed'
    if (peers.idleTime(peer) < this.#init.period * RELEASE_PERIODS.idleWhenCrowded) return 'later'
    const hasOthers =
      peers.size > MIN_PEERS_AFTER_RELEASE || peers.list().some((other) => peers.roleOf(other) === 'pinned')
    if (!hasOthers) return 'needed'
    // Replacing the peer costs a dial, which is worthwhile only to relieve a crowded node.
    return isCrowded || peers.size > this.#init.minimumPeers ? 'agreed' : 'later'
  }

  /** @param isUrgent whether the peer should agree even if it has few other peers */
  async #release(peer: ConnectedPeer, isUrgent: boolean): Promise<void> {
    const { libp2p, peers, clock, onReleased } = this.#components
    const response = await this.#ask(peer, isUrgent)
    if (response === RELEASE_RESPONSES.agreed && peers.idleTime(peer) > 0 && peers.roleOf(peer) === 'none') {
      onReleased(peer.node)
      return libp2p.hangUp(peer.id).catch(() => undefined)
    }
    const isNeeded = response === RELEASE_RESPONSES.needed
    // The pause grows with the age of the connection, because an old connection's use rarely changes.
    const now = clock.monotonic()
    const pause = this.#init.period * (isNeeded ? RELEASE_PERIODS.needed : RELEASE_PERIODS.idleWhenCrowded)
    this.#declined.set(peer, { isNeeded, until: now + Math.max(pause, (now - peer.since) / 2) })
  }

  async #ask(peer: ConnectedPeer, isUrgent: boolean): Promise<number | undefined> {
    const { peers, request } = this.#components
    const body = Uint8Array.of(RELEASE_REQUESTS[isUrgent ? 'crowded' : 'surplus'])
    try {
      const options = { timeout: CONNECTION_NOTICE_TIMEOUT_MS, maxResponseBytes: 1 }
      return (await request(peer.node, RELEASE_PROTOCOL, body, options))[0]
    } catch (error) {
      if (errorCode(error) !== 'mesh/unsupported-protocol') return RELEASE_RESPONSES.later
      // A peer without the protocol cannot be asked. The end that opened the connection decides.
      if (peer.direction === 'inbound') return RELEASE_RESPONSES.needed
      const isIdle = peers.idleTime(peer) >= this.#init.period * RELEASE_PERIODS.idle
      return isIdle ? RELEASE_RESPONSES.agreed : RELEASE_RESPONSES.later
    }
  }
}
