import type { Clock, NodeId } from '@askee/core'
import type { Connection, Libp2p, PeerId } from '@libp2p/interface'
import { DHT_PROTOCOL } from '../defaults.ts'
import { type PeerEvictionTracker, peerDatastoreKey } from '../peer-eviction.ts'
import { crossesRouters, getRelayPeerId, isRelayed } from '../reach/addresses.ts'
import { sourceOf } from './inbound-gate.ts'
import { countsAsActivity } from './protocols.ts'

const CIRCUIT_PROTOCOL_PREFIX = '/libp2p/circuit/relay/'

/**
 * Why this node needs a peer:
 * - `pinned`: it is a bootstrap peer, was dialled by the user, or is a relay of this node.
 * - `known`: one of the two nodes works for the other.
 * - `dormant`: it is known, but has long done no work.
 * - `relaying`: its connection carries a circuit.
 * - `reserved`: it has a reservation on this relay, which any peer can get.
 */
export type PeerRole = 'pinned' | 'known' | 'dormant' | 'relaying' | 'reserved' | 'none'

export interface ConnectedPeer {
  readonly node: NodeId
  readonly id: PeerId
  /** The key of the peer's entry in the peer store. */
  readonly entry: string
  /** The remote host, as `sourceOf` returns it. */
  readonly source: string
  readonly direction: Connection['direction']
  /** When the peer connected, on the monotonic clock. */
  readonly since: number
  /** When the last request in either direction ended, on the monotonic clock. */
  lastActive: number
  /** Whether the peer has identified itself with no address, or only with relayed ones. */
  isUndialable?: boolean
}

export interface ConnectedPeersComponents {
  readonly libp2p: Libp2p
  readonly clock: Clock
  readonly known: PeerEvictionTracker
  readonly isKnown: (peer: NodeId) => boolean
  readonly isDormant: (peer: NodeId) => boolean
}

/** Tracks the connected peers, their roles and their activity. Create it before the node starts. */
export class ConnectedPeers {
  readonly #components: ConnectedPeersComponents
  readonly #peers = new Map<NodeId, ConnectedPeer>()
  /** The number of running requests by peer. A request begins before its peer is connected. */
  readonly #requests = new Map<NodeId, number>()
  #relays = new Set<string>()

  constructor(components: ConnectedPeersComponents) {
    this.#components = components
    const { libp2p, known } = components
    libp2p.addEventListener('peer:connect', ({ detail }) => this.#add(detail))
    libp2p.addEventListener('peer:disconnect', ({ detail }) => {
      this.#peers.delete(detail.toString() as NodeId)
      known.setConnected(peerDatastoreKey(detail), false)
    })
    libp2p.addEventListener('peer:identify', ({ detail: { peerId, listenAddrs } }) => {
      const peer = this.#peers.get(peerId.toString() as NodeId)
      if (peer !== undefined) peer.isUndialable = listenAddrs.every(isRelayed)
    })
    libp2p.addEventListener('self:peer:update', () => {
      this.#relays = new Set(libp2p.getMultiaddrs().flatMap((address) => getRelayPeerId(address) ?? []))
    })
  }

  get size(): number {
    return this.#peers.size
  }

  /** The number of relays at which this node listens. With any, it is probably behind a router. */
  get relayCount(): number {
    return this.#relays.size
  }

  get(node: NodeId): ConnectedPeer | undefined {
    return this.#peers.get(node)
  }

  /** Returns the peers in the order in which they connected. */
  list(): ConnectedPeer[] {
    return [...this.#peers.values()]
  }

  roleOf(peer: ConnectedPeer): PeerRole {
    const { node, id, entry } = peer
    const { libp2p, known, isKnown, isDormant } = this.#components
    if (known.priority(entry).kept || this.#relays.has(node)) return 'pinned'
    if (isKnown(node)) return isDormant(node) ? 'dormant' : 'known'
    if (this.countCircuits(peer) > 0) return 'relaying'
    const relay = libp2p.services.relay as { reservations: { has(peer: PeerId): boolean } } | undefined
    return relay?.reservations.has(id) ? 'reserved' : 'none'
  }

  /** Whether the other end of a connection has no role. */
  isSpare({ remotePeer }: Connection): boolean {
    const peer = this.#peers.get(remotePeer.toString() as NodeId)
    return peer !== undefined && this.roleOf(peer) === 'none'
  }

  /** Whether the peer is connected only through a relay or by WebRTC. */
  isBehindRouter({ id }: ConnectedPeer): boolean {
    return this.#components.libp2p.getConnections(id).every(crossesRouters)
  }

  countCircuits({ id }: ConnectedPeer): number {
    return this.#countStreams(id, CIRCUIT_PROTOCOL_PREFIX)
  }

  /** Returns the time since the peer's last request, or 0 while a request or a DHT query is running. */
  idleTime({ node, id, lastActive }: ConnectedPeer): number {
    if (this.#requests.has(node) || this.#countStreams(id, DHT_PROTOCOL) > 0) return 0
    return this.#components.clock.monotonic() - lastActive
  }

  /** Marks the peer as active until the returned function is called. */
  beginRequest(node: NodeId, protocol: string): () => void {
    if (!countsAsActivity(protocol)) return () => {}
    this.#requests.set(node, (this.#requests.get(node) ?? 0) + 1)
    return () => {
      const running = (this.#requests.get(node) ?? 1) - 1
      if (running === 0) this.#requests.delete(node)
      else this.#requests.set(node, running)
      const peer = this.#peers.get(node)
      if (peer !== undefined) peer.lastActive = this.#components.clock.monotonic()
    }
  }

  #add(id: PeerId): void {
    const { libp2p, clock, known } = this.#components
    const [connection] = libp2p.getConnections(id)
    if (connection === undefined) return
    const { direction, remoteAddr } = connection
    const [node, entry, since] = [id.toString() as NodeId, peerDatastoreKey(id), clock.monotonic()]
    const source = sourceOf(remoteAddr)
    this.#peers.set(node, { node, id, entry, source, direction, since, lastActive: since })
    known.setConnected(entry, true)
  }

  #countStreams(id: PeerId, prefix: string): number {
    return this.#components.libp2p
      .getConnections(id)
      .flatMap(({ streams }) => streams.filter(({ protocol }) => protocol.startsWith(prefix))).length
  }
}
