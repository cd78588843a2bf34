import { type CircuitRelayService, circuitRelayServer, circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import type { TopologyFilter } from '@libp2p/interface'
import type { Libp2pOptions } from 'libp2p'
import type { Libp2pMeshInit } from '../init.ts'
import { MAX_RELAY_RESERVATIONS, RELAY_DATA_LIMIT_BYTES, RELAY_DURATION_LIMIT_MS } from './defaults.ts'
import { withDirectConnectionsFirst, withoutHostlessAddresses } from './libp2p-workarounds.ts'
import type { RelayStats } from './relay-stats.ts'

interface RelayInit extends Pick<Libp2pMeshInit, 'maxRelayReservations'> {
  /** The node's connection limit. */
  readonly maxConnections: number
}

/**
 * A filter that disables libp2p's relay discovery, because `createRelayRefresher` selects relays. If both tried to reserve, they
 * would race and could leave a reservation pending forever.
 */
const NO_DISCOVERY: TopologyFilter = { has: () => true, add() {}, remove() {} }

/** Creates the service with which a node relays connections for others. */
export function createRelayServer({
  maxConnections,
  maxRelayReservations = MAX_RELAY_RESERVATIONS,
}: RelayInit): ReturnType<typeof circuitRelayServer> {
  const reservations = {
    maxReservations: maxRelayReservations,
    defaultDataLimit: BigInt(RELAY_DATA_LIMIT_BYTES),
    defaultDurationLimit: RELAY_DURATION_LIMIT_MS,
  }
  return withDirectConnectionsFirst(
    circuitRelayServer({ reservations, maxOutboundStopStreams: maxConnections }),
  )
}

/** Creates the transport with which a node dials and listens through relays. */
export function createRelayTransport({
  maxConnections,
}: Pick<RelayInit, 'maxConnections'>): NonNullable<Libp2pOptions['transports']>[number] {
  const transport = circuitRelayTransport({
    discoveryFilter: NO_DISCOVERY,
    maxInboundStopStreams: maxConnections,
  })
  return withDirectConnectionsFirst(withoutHostlessAddresses(transport))
}

/** Returns the usage of the node's relay service, or undefined if the node is not a relay. */
export function relayStatsOf(node: { readonly services: Record<string, unknown> }): RelayStats | undefined {
  const relay = node.services.relay as CircuitRelayService | undefined
  return relay && { reservations: relay.reservations.size }
}
