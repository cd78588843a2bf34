import { noise } from '@chainsafe/libp2p-noise'
import { RELAY_V2_HOP_CODEC } from '@libp2p/circuit-relay-v2'
import { tcp } from '@libp2p/tcp'
import { yamux } from '@libp2p/yamux'
import { multiaddr } from '@multiformats/multiaddr'
import { createLibp2p } from 'libp2p'

/** Whether the node at `address` accepts libp2p's protocol for relaying connections. */
export async function acceptsRelayProtocol(address: string): Promise<boolean> {
  const peer = await createLibp2p({
    transports: [tcp()],
    connectionEncrypters: [noise()],
    streamMuxers: [yamux()],
  })
  try {
    await peer.dialProtocol(multiaddr(address), RELAY_V2_HOP_CODEC, { signal: AbortSignal.timeout(120_000) })
    return true
  } catch (error) {
    if ((error as Error).name === 'UnsupportedProtocolError') return false
    throw error
  } finally {
    await peer.stop()
  }
}
