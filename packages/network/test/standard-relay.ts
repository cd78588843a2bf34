import { noise } from '@chainsafe/libp2p-noise'
import { circuitRelayServer, type ServerReservationStoreInit } from '@libp2p/circuit-relay-v2'
import { identify } from '@libp2p/identify'
import { ping } from '@libp2p/ping'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { createLibp2p, type Libp2p } from 'libp2p'
import { onTestFinished } from 'vitest'

/** Starts js-libp2p's own relay, which allows 128 KiB for each circuit by default. */
export async function startStandardRelay(
  reservations: ServerReservationStoreInit = {},
): Promise<{ node: Libp2p; address: string }> {
  const node = await createLibp2p({
    addresses: { listen: ['/ip4/127.0.0.1/tcp/0'], appendAnnounce: ['/ip4/127.0.0.1/udp/1/quic-v1'] },
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
    connectionManager: { allow: ['/ip4/127.0.0.1'] },
    services: { identify: identify(), ping: ping(), relay: circuitRelayServer({ reservations }) },
  })
  onTestFinished(() => node.stop())
  return { node, address: `${node.getMultiaddrs()[0]}` }
}
