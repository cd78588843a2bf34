import { errorText, type Logger, type NodeId } from '@askee/core'
import type { Connection, Libp2p, Listener } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { RELAY_RESERVATION_COUNT } from '../defaults.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { getNetworkPrefix, getRelayPeerId, isDirect, isRelayed, type RelaySelector } from './addresses.ts'

/** The circuit relay v2 protocol that relays serve. */
const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'

export interface RelayReservationsComponents {
  readonly libp2p: Libp2p
  readonly listen: (address: Multiaddr) => Promise<void>
  readonly listeners: () => readonly Listener[]
  readonly choose: RelaySelector
  readonly logger: Logger
}

/**
 * Keeps reservations on the best of the relays that this node is connected to, so that peers can reach this node. libp2p renews a
 * reservation only while the connection lasts (js-libp2p#3601), so this class reserves again after a relay or network outage.
 */
export class RelayReservations {
  readonly #components: RelayReservationsComponents
  /** The listener for each relay. It is reused after a lost reservation, because new listeners would accumulate. */
  readonly #listeners = new Map<string, Listener>()
  #refreshing: Promise<void> | undefined
  #isDirty = false

  constructor(components: RelayReservationsComponents) {
    this.#components = components
  }

  /**
   * Updates the reservations. Call it after a peer is identified, when the relay selection may have changed, and
   * periodically.
   */
  refresh(): Promise<void> {
    this.#isDirty = true
    this.#refreshing ??= this.#refreshUntilSettled().finally(() => {
      this.#refreshing = undefined
    })
    return this.#refreshing
  }

  async #refreshUntilSettled(): Promise<void> {
    while (this.#isDirty) {
      this.#isDirty = false
      await this.#refreshOnce()
    }
  }

  async #refreshOnce(): Promise<void> {
    if (this.#isPublic()) return
    const { choose, logger } = this.#components
    const relays = await this.#relays()
    for (;;) {
      const known = [...relays].map(([node, { remoteAddr, rtt }]) => ({
        node,
        latency: rtt ?? null,
        network: getNetworkPrefix(remoteAddr),
        isUsed: this.#listensAt(node),
      }))
      const chosen = choose(known, RELAY_RESERVATION_COUNT)
      const next = chosen.find((node) => !this.#listensAt(node))
      if (next === undefined) {
        for (const { node, isUsed } of known) if (isUsed && !chosen.includes(node)) await this.#leave(node)
        return
      }
      await this.#listenAt(next).catch((error: unknown) =>
        logger.debug({ relay: next, error: errorText(error) }, 'a relay does not accept this node'),
      )
      // Try each relay once per refresh, then fall back to the next best.
      if (!this.#listensAt(next)) relays.delete(next)
    }
  }

  /** Relays that this node is connected to. */
  async #relays(): Promise<Map<NodeId, Connection>> {
    const relays = new Map<NodeId, Connection>()
    for (const connection of this.#components.libp2p.getConnections()) {
      const relay = connection.remotePeer.toString() as NodeId
      if (isDirect(connection) && (this.#listensAt(relay) || (await this.#isRelay(connection))))
        relays.set(relay, connection)
    }
    return relays
  }

  /** Ends a reservation by closing the connection to the relay. */
  async #leave(relay: NodeId): Promise<void> {
    const { libp2p, logger } = this.#components
    logger.debug({ relay }, 'leaving a relay for a better one')
    await libp2p.hangUp(peerIdFromString(relay)).catch(() => undefined)
  }

  /** Whether others reach this node without a relay. */
  #isPublic(): boolean {
    const addresses = this.#components.libp2p.getMultiaddrs()
    return addresses.some((address) => !isRelayed(address) && !mayBePrivate(address))
  }

  #listensAt(relay: string): boolean {
    return this.#components.libp2p.getMultiaddrs().some((address) => getRelayPeerId(address) === relay)
  }

  async #isRelay({ remotePeer }: Connection): Promise<boolean> {
    const peer = await this.#components.libp2p.peerStore.get(remotePeer).catch(() => undefined)
    return peer?.protocols.includes(HOP_PROTOCOL) ?? false
  }

  async #listenAt(relay: string): Promise<void> {
    const { listen, listeners } = this.#components
    // Omit the relay's address: it is already connected, and an inbound connection may have no usable one.
    const at = multiaddr(`/p2p/${relay}/p2p-circuit`)
    const existing = this.#listeners.get(relay)
    if (existing !== undefined) return existing.listen(at)
    const before = new Set(listeners())
    await listen(at)
    const added = listeners().find((listener) => !before.has(listener))
    if (added !== undefined) this.#listeners.set(relay, added)
  }
}
