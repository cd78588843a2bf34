import type { Socket } from 'node:net'
import type { Transport } from '@libp2p/interface'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'
import { connectTcp } from './connect.ts'
import { connectOptionsFor, type DialPolicy } from './dial-options.ts'
import { usesProxy } from './proxy-settings.ts'

/** The transport's method that opens the socket. It is not part of libp2p's types. */
interface Connecting {
  _connect(address: Multiaddr, options: { signal: AbortSignal }): Promise<Socket>
}

/**
 * libp2p's TCP transport with proxy support. Most proxies tunnel only to port 443, so if the proxy fails the address is
 * dialled directly, as it is without a proxy.
 */
export function tcpTransport(policy: DialPolicy): (components: TCPComponents) => Transport {
  return (components) => {
    const transport = tcp()(components) as Transport & Connecting
    const connectDirectly = transport._connect.bind(transport)
    transport._connect = async (address, dial) => {
      const options = connectOptionsFor(address, policy, dial.signal)
      const { proxy, host, port } = options
      if (proxy === undefined || !usesProxy(proxy, host, port)) return connectDirectly(address, dial)
      return connectTcp(options).catch((proxyError: unknown) =>
        connectDirectly(address, dial).catch(() => Promise.reject(proxyError)),
      )
    }
    return transport
  }
}
