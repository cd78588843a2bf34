/** The parts of a mesh that need sockets or a disk. Import them from `#platform`, which has a variant for browsers. */
import type { Libp2pMeshInit } from './init.ts'
import { tcpTransport } from './patches/tcp.ts'
import { webSocketTransport } from './patches/websocket.ts'
import type { DialOptionsResolver } from './transports/dial-options.ts'

export { isBehindVpn, sortByInterface } from './interfaces.ts'
export { ListeningPorts } from './listening-ports.ts'
export { multicastDiscovery } from './mdns.ts'
export { PartnerAddressStore } from './partners/address-store.ts'
export { fastNoiseEncrypter } from './patches/noise.ts'
export { createRelayServer, relayStatsOf } from './patches/relay-server.ts'
export { createUpnpService } from './patches/ssdp.ts'
export { PeerStoreFile } from './peer-store-file.ts'
export { testRelay } from './reach/relay-test.ts'
export { createStunSelector, startStunServer } from './reach/stun.ts'
export { webRTCTransport } from './reach/webrtc.ts'
export { httpGet } from './transports/http.ts'

/** The transports that reach a peer without a relay. */
export function createTransports(
  policy: DialOptionsResolver,
  certificate: Libp2pMeshInit['tls'],
): ReturnType<typeof webSocketTransport>[] {
  return [tcpTransport(policy), webSocketTransport(policy, certificate)]
}
