import type { Libp2p, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import { getTargetPeerId, isRelayed, isWebRTC } from './addresses.ts'

/** Returns a peer's stored addresses, each ending in its id. WebRTC addresses are left out, because a relayed connection comes first. */
export async function readAddresses(
  libp2p: Pick<Libp2p, 'peerStore'>,
  peer: PeerId,
): Promise<{ direct: Multiaddr[]; relayed: Multiaddr[] }> {
  const stored = await libp2p.peerStore.get(peer).catch(() => ({ addresses: [] }))
  const addresses = stored.addresses
    .map(({ multiaddr }) => multiaddr)
    .filter((address) => !isWebRTC(address))
    .map((address) =>
      getTargetPeerId(address) === `${peer}` ? address : address.encapsulate(`/p2p/${peer}`),
    )
  return { direct: addresses.filter((one) => !isRelayed(one)), relayed: addresses.filter(isRelayed) }
}
