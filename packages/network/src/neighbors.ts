import { errorText, type NodeId } from '@askee/core'
import type { PeerInfo } from '@libp2p/interface'
import type { ConnectedPeers } from './connections/connected-peers.ts'
import { dialPeer } from './dial-peer.ts'
import type { TrustedAddresses } from './gater.ts'
import type { MeshParts } from './parts.ts'
import type { PeerManager } from './peer-manager.ts'

interface Components extends MeshParts<'libp2p' | 'logger'> {
  readonly peers: ConnectedPeers
  readonly trusted: TrustedAddresses
  readonly peerManager: PeerManager
}

/**
 * Returns the handler for peers that mDNS finds. It dials them while the node lacks peers, or has none on the local network.
 * libp2p stores the addresses of the others.
 */
export function createNeighborDialer(
  { libp2p, logger, peers, trusted, peerManager }: Components,
  minimumPeers: number,
): (peer: PeerInfo) => void {
  const dialling = new Set<string>()
  const needsNeighbor = (): boolean =>
    peers.size + dialling.size < minimumPeers ||
    (dialling.size === 0 && !peers.list().some(({ node }) => trusted.isNeighbor(node)))
  return ({ id, multiaddrs }) => {
    const node = id.toString() as NodeId
    if (peers.get(node) !== undefined || dialling.has(node) || peerManager.isAvoided(node)) return
    if (!needsNeighbor()) return
    dialling.add(node)
    void libp2p.peerStore
      .merge(id, { multiaddrs })
      .then(() => dialPeer(libp2p, id))
      .catch((error: unknown) =>
        logger.debug({ error: errorText(error) }, 'a multicast peer does not answer'),
      )
      .finally(() => dialling.delete(node))
  }
}
