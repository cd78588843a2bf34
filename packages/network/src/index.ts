/**
 * The libp2p implementation of `Mesh`: requests, gossip, signed records, peer lookups and block transfer, with a
 * persistent peer store and per-peer limits. libp2p is loaded on `start`, so importing this package is cheap.
 */

export { httpGet } from '#platform'
export { BlockFetcher } from './blocks/fetching.ts'
export { BlockServer, type BlockServerInit } from './blocks/serving.ts'
export { subscriberOf } from './connections/inbound-gate.ts'
export { type ConnectionStats, resolveConnectionLimit } from './connections/limit.ts'
export { explainDialFailure, SIGN_IN_ADVICE } from './dial-failures.ts'
export type {
  Libp2pMesh,
  Libp2pMeshComponents,
  Libp2pMeshInit,
  OnOffSetting,
  RelayTest,
  TlsCertificate,
} from './init.ts'
export { isInLocalSubnet } from './interfaces.ts'
export type { ListenFailure } from './listen-failures.ts'
export { createLibp2pMesh } from './mesh.ts'
export { explainPath, type PeerPath } from './reach/paths.ts'
export { parseRelayAddress } from './reach/relay-address.ts'
export type { RelayStats } from './reach/relay-stats.ts'
export type { MeshStorage, MeshStorageCipher } from './sealed-file.ts'
export {
  hasPublicAddress,
  isLocalHost,
  isPrivateHost,
  isPublicWssAddress,
  mayBePrivate,
} from './special-addresses.ts'
export { connectTcpWithFallback, connectTls } from './transports/connect.ts'
export { proxyFromEnvironment } from './transports/proxy-settings.ts'
