import { AskeeError, type NodeId } from '@askee/core'
import type { Connection } from '@libp2p/interface'
import { peerIdFromString } from '@libp2p/peer-id'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import type { BootstrapPeerTracker } from './bootstrap-peer-tracker.ts'
import { withDialDeadline } from './dial-deadline.ts'
import { explainDialFailure } from './dial-failures.ts'
import { dialPeer } from './dial-peer.ts'
import type { TrustedAddresses } from './gater.ts'
import type { MeshParts } from './parts.ts'
import type { PeerManager } from './peer-manager.ts'
import { getTargetPeerId, isRelayed } from './reach/addresses.ts'

interface DialComponents extends MeshParts<'libp2p' | 'clock' | 'timers'> {
  readonly trusted: TrustedAddresses
  readonly firstPeers: BootstrapPeerTracker
  readonly peerManager: PeerManager
}

/**
 * Dials an address that the user supplied, and pins its peer.
 * @throws AskeeError `mesh/unreachable`, with a `DialFailure` as its details
 */
export async function dialAddress(
  { libp2p, trusted, firstPeers, peerManager, clock, timers }: DialComponents,
  address: string,
  signal: AbortSignal | undefined,
): Promise<NodeId> {
  const dial = (to: Multiaddr): Promise<Connection> =>
    withDialDeadline({ clock, timers }, (options) => dialPeer(libp2p, to, options), { signal })
  let target: Multiaddr | undefined
  try {
    target = multiaddr(address)
    trusted.addAddress(target)
    const peer = getTargetPeerId(target)
    // libp2p reuses no relayed connection, and would open another circuit for each address of the peer.
    const known = isRelayed(target) && peer !== undefined ? libp2p.getConnections(peerIdFromString(peer)) : []
    const existing = known.find(({ status }) => status === 'open')
    // libp2p would give both hops a single dial timeout, and try the relay's other addresses first.
    if (isRelayed(target) && existing === undefined) {
      const relay = target.decapsulate('/p2p-circuit')
      if (libp2p.peerId.toString() !== getTargetPeerId(relay)) await dial(relay)
    }
    const { remotePeer } = existing ?? (await dial(target))
    peerManager.pin(remotePeer)
    firstPeers.succeeded(target, remotePeer.toString())
    return remotePeer.toString() as NodeId
  } catch (cause) {
    signal?.throwIfAborted()
    if (target !== undefined) firstPeers.failed(target, cause)
    const failure = explainDialFailure(cause)
    const message = `${address} cannot be reached: ${failure.error}`
    throw new AskeeError('mesh/unreachable', message, { ...failure }, { cause })
  }
}
