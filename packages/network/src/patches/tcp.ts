import type { Socket } from 'node:net'
import type { Transport } from '@libp2p/interface'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'
import { connectEither, connectTcp } from '../transports/connect.ts'
import { type DialOptionsResolver, toConnectOptions } from '../transports/dial-options.ts'
import { usesProxy } from '../transports/proxy-settings.ts'

/** The transport's method that opens the socket. It is not part of libp2p's types. */
interface Connecting {
  _connect(address: Multiaddr, options: { signal: AbortSignal }): Promise<Socket>
}

/**
 * Creates libp2p's TCP transport with proxy support. @libp2p/tcp always opens its own socket, and has no option for a proxy.
 * If the proxy fails or is silent, the address is dialled directly, because most proxies tunnel only to port 443 and a
 * laptop may have left its proxy's network.
 */
export function tcpTransport(policy: DialOptionsResolver): (components: TCPComponents) => Transport {
  return (components) => {
    const transport = tcp()(components) as Transport & Connecting
    const connectDirectly = transport._connect.bind(transport)
    transport._connect = async (address, dial) => {
      const options = toConnectOptions(address, policy, dial.signal)
      const { proxy, host, port } = options
      if (proxy === undefined || !usesProxy(proxy, host, port)) return connectDirectly(address, dial)
      return connectEither(
        (signal) => connectTcp({ ...options, signal }),
        (signal) => connectDirectly(address, { ...dial, signal }),
        dial.signal,
      )
    }
    return transport
  }
}
