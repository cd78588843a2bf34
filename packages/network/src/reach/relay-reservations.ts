import { errorText, type NodeId } from '@askee/core'
import type { Connection, Listener, PeerId } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import type { MeshParts } from '../parts.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { getNetworkPrefix, getRelayPeerId, isDirect, isRelayed, type RelaySelector } from './addresses.ts'
import { MAX_NAMED_RELAYS, REFUSED_RESERVATION_BACKOFF_MS, RELAY_RESERVATION_COUNT } from './defaults.ts'

/** The circuit relay v2 protocol that relays serve. */
const HOP_PROTOCOL = '/libp2p/circuit/relay/0.2.0/hop'

export interface RelayReservationsComponents extends MeshParts<'libp2p' | 'clock' | 'logger'> {
  readonly listen: (address: Multiaddr) => Promise<void>
  readonly listeners: () => readonly Listener[]
  readonly choose: RelaySelector
  /** The ids of the bootstrap peers. If more than two of them are relays, the node listens at all of those. */
  readonly named?: ReadonlySet<string | undefined>
  /** Overrides `choose` for a relay. */
  readonly choiceOf?: (relay: NodeId) => 'always' | 'never' | undefined
  /** Whether the operator declared that peers can reach this node directly, by announcing an address or making it a relay. */
  readonly isDeclaredReachable?: boolean
}

/**
 * Keeps reservations on the best of the relays that this node is connected to, so that peers can reach this node. libp2p renews a
 * reservation only while the connection lasts (js-libp2p#3601), so this reserves again after a relay or network outage.
 * @returns a function to call periodically, after a peer is identified, and when the relay selection may have changed
 */
export function createRelayRefresher(components: RelayReservationsComponents): () => Promise<void> {
  const { libp2p, listen, listeners, choose, named, isDeclaredReachable = false, logger } = components
  const { clock, choiceOf } = components
  /** When each relay that refused may be asked again, on the monotonic clock. */
  const refusedUntil = new WeakMap<Connection, number>()
  /** The listener for each relay. It is reused after a lost reservation, because new listeners would accumulate. */
  const relayListeners = new Map<string, Listener>()
  let refreshing: Promise<void> | undefined
  let isDirty = false

  /** The connected peers that serve as relays. */
  const candidates = new Map<NodeId, PeerId>()
  libp2p.addEventListener('peer:identify', ({ detail: { peerId, protocols } }) => {
    if (protocols.includes(HOP_PROTOCOL)) candidates.set(peerId.toString() as NodeId, peerId)
  })
  libp2p.addEventListener('peer:disconnect', ({ detail }) => candidates.delete(detail.toString() as NodeId))

  const listenAt = async (relay: string): Promise<void> => {
    // Omit the relay's address: it is already connected, and an inbound connection may have no usable one.
    const at = multiaddr(`/p2p/${relay}/p2p-circuit`)
    const existing = relayListeners.get(relay)
    if (existing !== undefined) return existing.listen(at)
    const before = new Set(listeners())
    await listen(at)
    const added = listeners().find((listener) => !before.has(listener))
    if (added !== undefined) relayListeners.set(relay, added)
  }

  /** Ends a reservation by closing the connection to the relay. */
  const leave = async (relay: NodeId): Promise<void> => {
    logger.debug({ relay }, 'leaving a relay for a better one')
    await libp2p.hangUp(peerIdFromString(relay)).catch(() => undefined)
  }

  const refreshOnce = async (): Promise<void> => {
    if (candidates.size === 0) return
    // libp2p recomputes the addresses on each call, so they are read again only after a change.
    let addresses = libp2p.getMultiaddrs()
    const listensAt = (relay: string): boolean =>
      addresses.some((address) => getRelayPeerId(address) === relay)
    // A probe does not replace the declaration: the probing peer may be behind the same firewall.
    const isPublic = (address: Multiaddr): boolean => !isRelayed(address) && !mayBePrivate(address)
    const isReachable = isDeclaredReachable && addresses.some(isPublic)
    const relays = new Map<NodeId, Connection>()
    for (const [relay, peer] of candidates) {
      const choice = choiceOf?.(relay)
      if (choice === 'never' || (isReachable && choice !== 'always')) continue
      const connection = libp2p.getConnections(peer).find(isDirect)
      if (connection !== undefined && clock.monotonic() >= (refusedUntil.get(connection) ?? 0))
        relays.set(relay, connection)
    }
    while (relays.size > 0) {
      const known = [...relays].map(([node, { remoteAddr, rtt }]) => ({
        node,
        latency: rtt ?? null,
        network: getNetworkPrefix(remoteAddr),
        isUsed: listensAt(node),
      }))
      const own = known.filter(({ node }) => named?.has(node))
      const best =
        own.length > RELAY_RESERVATION_COUNT
          ? choose(own, MAX_NAMED_RELAYS)
          : choose(known, RELAY_RESERVATION_COUNT)
      const chosen = [...relays.keys().filter((node) => choiceOf?.(node) === 'always'), ...best]
      const next = chosen.find((node) => !listensAt(node))
      if (next === undefined) {
        for (const { node, isUsed } of known) if (isUsed && !chosen.includes(node)) await leave(node)
        return
      }
      await listenAt(next).catch((error: unknown) =>
        logger.debug({ relay: next, error: errorText(error) }, 'a relay does not accept this computer'),
      )
      addresses = libp2p.getMultiaddrs()
      // Try each relay once per refresh, then fall back to the next best.
      if (listensAt(next)) continue
      const connection = relays.get(next) as Connection
      // The first failure may be a timeout, and is retried at the next refresh.
      refusedUntil.set(
        connection,
        refusedUntil.has(connection) ? clock.monotonic() + REFUSED_RESERVATION_BACKOFF_MS : 0,
      )
      relays.delete(next)
    }
  }

  const refreshUntilSettled = async (): Promise<void> => {
    while (isDirty) {
      isDirty = false
      await refreshOnce()
    }
  }

  return () => {
    isDirty = true
    refreshing ??= refreshUntilSettled().finally(() => {
      refreshing = undefined
    })
    return refreshing
  }
}
