/** The variant of `../platform.ts` for a Web Worker, which can only dial WebSockets. */
import { AskeeError } from '@askee/core'
import { noise } from '@chainsafe/libp2p-noise'
import { webSockets } from '@libp2p/websockets'
import type * as Node from '../platform.ts'

type Platform = typeof Node

export const fastNoiseEncrypter: Platform['fastNoiseEncrypter'] = noise()

/** Dials only trusted addresses, which are the invitation's, because a browser cannot check what a name resolves to. */
export const createTransports: Platform['createTransports'] = (policy) => [
  (components) => {
    const transport = webSockets()(components)
    const filter = transport.dialFilter.bind(transport)
    transport.dialFilter = (addresses) => filter(addresses).filter((address) => policy(address).allowPrivate)
    return transport
  },
]

export const webRTCTransport: Platform['webRTCTransport'] = async () => undefined
export const createStunSelector: Platform['createStunSelector'] = () => ({
  select: async () => [],
  check: async () => 'none',
})
export const relayStatsOf: Platform['relayStatsOf'] = () => undefined
export const sortByInterface: Platform['sortByInterface'] = (addresses) => [...addresses]
export const isBehindVpn: Platform['isBehindVpn'] = () => false

function unavailable(): never {
  throw new AskeeError('mesh/internal', 'a browser has no sockets and no files')
}

export const createRelayServer: Platform['createRelayServer'] = unavailable
export const createUpnpService: Platform['createUpnpService'] = unavailable
export const multicastDiscovery: Platform['multicastDiscovery'] = unavailable
export const startStunServer: Platform['startStunServer'] = unavailable
export const testRelay: Platform['testRelay'] = unavailable
export const httpGet: Platform['httpGet'] = unavailable
export const ListeningPorts = unavailable as unknown as Platform['ListeningPorts']
export const PartnerAddressStore = unavailable as unknown as Platform['PartnerAddressStore']
export const PeerStoreFile = unavailable as unknown as Platform['PeerStoreFile']
