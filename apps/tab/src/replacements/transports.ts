/** Replaces the files of @askee/network that use sockets or the disk. A Web Worker can only dial WebSockets. */
import { noise } from '@chainsafe/libp2p-noise'
import { webSockets } from '@libp2p/websockets'

type TransportFactory = ReturnType<typeof webSockets>

export const fastNoiseEncrypter: ReturnType<typeof noise> = noise()

/** Dials only trusted addresses, which are the invitation's, because a browser cannot check what a name resolves to. */
export function webSocketTransport(
  policy: (address: unknown) => { allowPrivate: boolean },
): TransportFactory {
  return (components) => {
    const transport = webSockets()(components)
    const filter = transport.dialFilter.bind(transport)
    transport.dialFilter = (addresses) => filter(addresses).filter((address) => policy(address).allowPrivate)
    return transport
  }
}

/** A transport that matches no address. */
export function tcpTransport(): TransportFactory {
  return (components) =>
    Object.defineProperty(
      webSocketTransport(() => ({ allowPrivate: false }))(components),
      Symbol.toStringTag,
      { value: 'tcp' },
    )
}

export function webRTCTransport(): undefined {}

export function relayStatsOf(): undefined {}
