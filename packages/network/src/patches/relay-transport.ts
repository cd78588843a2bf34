import { circuitRelayTransport } from '@libp2p/circuit-relay-v2'
import type { StreamHandler, TopologyFilter } from '@libp2p/interface'
import type { Libp2pOptions } from 'libp2p'
import { MAX_PEERS_ON_PROBATION } from '../defaults.ts'
import { withDirectConnectionsFirst, withoutRandomWalk } from './components.ts'
import { acknowledgeProgress } from './window-updates.ts'

/**
 * A filter that disables libp2p's relay discovery, because `createRelayRefresher` selects relays. If both tried to reserve, they
 * would race and could leave a reservation pending forever.
 */
const NO_DISCOVERY: TopologyFilter = { has: () => true, add() {}, remove() {} }

/** Creates the transport with which a node dials and listens through relays. One relay may carry all of the node's connections. */
export function createRelayTransport(
  maxConnections: number,
): NonNullable<Libp2pOptions['transports']>[number] {
  const maxPeers = maxConnections + MAX_PEERS_ON_PROBATION
  // On a relay, libp2p applies this outbound limit (default 300) to the circuits to one peer, and ignores that of the server.
  const streams = { maxInboundStopStreams: maxPeers, maxOutboundStopStreams: maxPeers }
  const init = { discoveryFilter: NO_DISCOVERY, ...streams }
  const create = withDirectConnectionsFirst(withoutRandomWalk(circuitRelayTransport(init)))
  return (components) => {
    const transport = create(components)
    const dial = transport.dial.bind(transport)
    // The options reach the stream to the relay, of which libp2p otherwise allows 64.
    transport.dial = (address, options) =>
      dial(address, Object.assign({ maxOutboundStreams: maxConnections }, options))
    const listener = transport as unknown as { onStop: StreamHandler }
    const { onStop } = listener
    listener.onStop = (stream, connection) => onStop(acknowledgeProgress(stream), connection)
    return transport
  }
}
