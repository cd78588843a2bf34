import { setMaxListeners } from 'node:events'
import type { Clock } from '@askee/core'
import { type CircuitRelayService, circuitRelayServer } from '@libp2p/circuit-relay-v2'
import type { Connection, PeerId, Stream } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import {
  CIRCUITS_PER_CONNECTION,
  GUARANTEED_CIRCUITS_PER_PEER,
  RELAY_BACKLOG_BYTES,
  RELAY_DATA_LIMIT_BYTES,
  RELAY_DURATION_LIMIT_MS,
  RELAY_WINDOW_BYTES,
  RESERVATION_RENEWAL_MS,
} from '../reach/defaults.ts'
import type { RelayStats } from '../reach/relay-stats.ts'
import { withDirectConnectionsFirst } from './components.ts'
import { acknowledgeProgress, applyBackpressure, limitWindow } from './window-updates.ts'

interface ConnectRequest {
  readonly connection: Connection
  /** The source's stream behind a message reader. `unwrap` detaches the reader, and libp2p calls it to join the streams. */
  readonly stream: { unwrap(): Stream }
}

/** The members of libp2p's relay server that are replaced here. `handleConnect` passes its `options` on to `stopHop`. */
interface ServerInternals {
  readonly reservationStore: { reserve(peer: PeerId, address: Multiaddr): { status: 'OK'; expire: number } }
  handleConnect(request: ConnectRequest, options: object): Promise<void>
  stopHop(request: object, options: object): Promise<Stream | undefined>
}

type ServerComponents = Parameters<ReturnType<typeof circuitRelayServer>>[0] & {
  readonly events: EventTarget
}

export interface RelayServer extends CircuitRelayService {
  stats(): RelayStats
}

/** Creates the service with which a node relays connections for others. Its limits follow the node's connection limit. */
export function createRelayServer(
  maxConnections: number,
  clock: Clock,
): (components: ServerComponents) => RelayServer {
  const streams = {
    maxInboundHopStreams: maxConnections,
    maxOutboundHopStreams: maxConnections,
    maxOutboundStopStreams: maxConnections,
  }
  const create = withDirectConnectionsFirst(circuitRelayServer(streams))
  return (components) => {
    const server = create(components) as CircuitRelayService & ServerInternals
    reserveWhileConnected(server, components.events, clock)
    const circuitStats = meterCircuits(server, CIRCUITS_PER_CONNECTION * maxConnections)
    return Object.assign(server, {
      stats: () => ({ reservations: server.reservations.size, ...circuitStats() }),
    })
  }
}

/** Returns the usage of the node's relay service, or undefined if the node is not a relay. */
export function relayStatsOf(node: { readonly services: Record<string, unknown> }): RelayStats | undefined {
  return (node.services.relay as RelayServer | undefined)?.stats()
}

/**
 * Gives every connected peer a reservation until it disconnects. libp2p keeps the reservation of a departed peer for two hours,
 * which fills a relay whose peers come and go. It also ends a reservation two hours after its first renewal, despite later ones.
 */
function reserveWhileConnected(
  server: CircuitRelayService & ServerInternals,
  events: EventTarget,
  clock: Clock,
): void {
  const limit = { data: BigInt(RELAY_DATA_LIMIT_BYTES), duration: RELAY_DURATION_LIMIT_MS }
  // Each circuit listens to the signal of its destination's reservation.
  const signal = Object.assign(new AbortController().signal, { reset() {}, clear() {} })
  setMaxListeners(0, signal)
  server.reservationStore.reserve = (peer, addr) => {
    const expiry = new Date(clock.now() + RESERVATION_RENEWAL_MS)
    server.reservations.set(peer, { addr, expiry, limit, signal })
    return { status: 'OK', expire: Math.round(expiry.getTime() / 1000) }
  }
  events.addEventListener('peer:disconnect', (event) => {
    server.reservations.delete((event as CustomEvent<PeerId>).detail)
  })
}

/** Slows one direction of a circuit to the speed of its receiver. */
function paceSender(source: Stream, sink: Stream): void {
  limitWindow(source, RELAY_WINDOW_BYTES)
  applyBackpressure(source, sink, RELAY_BACKLOG_BYTES)
}

/** Counts circuits and their bytes. Beyond `maxCircuits`, only peers that have opened few circuits get another. */
function meterCircuits(server: ServerInternals, maxCircuits: number): () => Omit<RelayStats, 'reservations'> {
  const stats = { circuits: 0, circuitsOpened: 0, circuitsRefused: 0, bytes: 0 }
  const requests = new WeakMap<object, ConnectRequest>()
  const openedBy = new WeakMap<Connection, number>()
  const handleConnect = server.handleConnect.bind(server)
  const stopHop = server.stopHop.bind(server)
  // Counted on sending, because a `message` listener would consume data that arrives before the streams are joined.
  const countSentBytes = (stream: Stream): Stream => {
    const send = stream.send.bind(stream)
    stream.send = (data) => {
      stats.bytes += data.byteLength
      return send(data)
    }
    return stream
  }
  const count = (source: Connection, change: 1 | -1): void => {
    stats.circuits += change
    openedBy.set(source, (openedBy.get(source) ?? 0) + change)
  }

  server.handleConnect = (request, options) => {
    requests.set(options, request)
    return handleConnect(request, options)
  }
  server.stopHop = async (request, options) => {
    const { connection: source, stream } = requests.get(options) as ConnectRequest
    if (stats.circuits >= maxCircuits && (openedBy.get(source) ?? 0) >= GUARANTEED_CIRCUITS_PER_PEER) {
      stats.circuitsRefused++
      return undefined
    }
    // Counted before the destination answers, so that concurrent requests cannot pass the limit together.
    count(source, 1)
    let destination: Stream | undefined
    try {
      destination = await stopHop(request, options)
    } finally {
      if (destination?.status !== 'open') count(source, -1)
    }
    if (destination?.status !== 'open') return destination
    stats.circuitsOpened++
    const outgoing = acknowledgeProgress(countSentBytes(destination))
    const unwrap = stream.unwrap.bind(stream)
    stream.unwrap = () => {
      const incoming = acknowledgeProgress(countSentBytes(unwrap()))
      paceSender(incoming, outgoing)
      paceSender(outgoing, incoming)
      return incoming
    }
    destination.addEventListener('close', () => count(source, -1), { once: true })
    return destination
  }
  return () => ({ ...stats })
}
