import type { Socket } from 'node:net'
import { systemTimers } from '@askee/core'
import type { Transport } from '@libp2p/interface'
import { type TCPComponents, tcp } from '@libp2p/tcp'
import type { Multiaddr } from '@multiformats/multiaddr'
import { connectTcp } from './connect.ts'
import { type DialOptionsResolver, toConnectOptions } from './dial-options.ts'
import { usesProxy } from './proxy-settings.ts'

/** How long a connection through the proxy is tried before a direct one is tried too. Must be well below the dial timeout. */
const PROXY_HEAD_START_MS = 1000

type Connect = (signal: AbortSignal) => Promise<Socket>

/** The transport's method that opens the socket. It is not part of libp2p's types. */
interface Connecting {
  _connect(address: Multiaddr, options: { signal: AbortSignal }): Promise<Socket>
}

/**
 * Creates libp2p's TCP transport with proxy support. If the proxy fails or is silent, the address is dialled directly,
 * because most proxies tunnel only to port 443 and a laptop may have left its proxy's network.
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

/** Returns the socket that opens first, and aborts the other attempt. If both fail, it throws the proxy's error. */
async function connectEither(viaProxy: Connect, directly: Connect, signal: AbortSignal): Promise<Socket> {
  const [stopTunnel, stopDirect] = [new AbortController(), new AbortController()]
  const headStart = Promise.withResolvers<void>()
  const cancel = systemTimers.after(PROXY_HEAD_START_MS, headStart.resolve)
  const tunnel = viaProxy(AbortSignal.any([signal, stopTunnel.signal]))
  const direct = headStart.promise.then(() => directly(AbortSignal.any([signal, stopDirect.signal])))
  tunnel.then(
    () => stopDirect.abort(),
    () => headStart.resolve(),
  )
  direct.then(
    () => stopTunnel.abort(),
    () => {},
  )
  return Promise.any([tunnel, direct])
    .catch(() => tunnel)
    .finally(cancel)
}
