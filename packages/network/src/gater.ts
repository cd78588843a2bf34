import { BoundedMap, getOrInsert, type NodeId } from '@askee/core'
import type { ConnectionGater, PeerId } from '@libp2p/interface'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { FullPeers } from './connections/full-peers.ts'
import { MAX_STORED_PEERS } from './defaults.ts'
import type { PartnerAddressStore } from './partners/address-store.ts'
import type { PeerPenalties } from './peer-penalties.ts'
import { getHost, getRelayPeerId, getTargetPeerId, isRelayed } from './reach/addresses.ts'
import { mayBePrivate } from './special-addresses.ts'

/** Maximum number of trusted addresses, and of trusted peers. A hostile host on the local network could announce any number. */
const MAX_TRUSTED = 1024

/** Allow list of private addresses and DNS names that a node on the public network may dial. */
export class TrustedAddresses {
  readonly #addresses = new BoundedMap<string, boolean>(MAX_TRUSTED)
  readonly #peers = new BoundedMap<string, boolean>(MAX_TRUSTED)
  /** Each key is a peer's id and its host on the local network. */
  readonly #hosts = new BoundedMap<string, boolean>(MAX_STORED_PEERS)
  readonly #self: string | undefined
  readonly #partners: Pick<PartnerAddressStore, 'allows'> | undefined

  /**
   * @param self this node. The addresses of peers at its own relay are trusted, so that it can pass them on
   * @param partners the only addresses whose trust outlasts a restart
   */
  constructor(self?: NodeId, partners?: Pick<PartnerAddressStore, 'allows'>) {
    this.#self = self
    this.#partners = partners
  }

  /** Trusts an address supplied by the user or the configuration. */
  addAddress(address: Multiaddr): void {
    getOrInsert(this.#addresses, withoutPeer(address), () => true)
  }

  /** Trusts a peer discovered by mDNS. */
  addPeer(peer: PeerId): void {
    getOrInsert(this.#peers, peer.toString(), () => true)
  }

  /** Trusts one host for one peer, because the peer has connected from it, or a peer in the same network has named it. */
  addHost(peer: PeerId, address: Multiaddr): void {
    this.#hosts.set(`${peer} ${getHost(address)}`, true)
  }

  /** Whether the peer was discovered by mDNS, and is thus on the local network. */
  isNeighbor(peer: string | undefined): boolean {
    return peer !== undefined && this.#peers.has(peer)
  }

  neighbors(): NodeId[] {
    return [...this.#peers.keys()] as NodeId[]
  }

  allows(address: Multiaddr, peer: string | undefined): boolean {
    if (this.#addresses.has(withoutPeer(address)) || this.isNeighbor(peer)) return true
    if (peer !== undefined && this.#partners?.allows(address, peer as NodeId)) return true
    if (!isRelayed(address)) return this.#hosts.has(`${peer} ${getHost(address)}`)
    return this.#self !== undefined && getRelayPeerId(address) === this.#self
  }
}

/**
 * Creates the connection gater, which denies blocked peers. (js-libp2p's default gater allows everything.)
 *
 * On the public network the gater also denies private addresses and DNS names that are not in `trusted`. Otherwise a remote peer
 * could make this node probe the home network. A user-supplied `/dnsaddr` must therefore resolve to IP addresses, not to further
 * names.
 */
export function connectionGater(
  network: 'local' | 'public',
  offences: PeerPenalties,
  trusted: TrustedAddresses,
  fullPeers?: Pick<FullPeers, 'assertDialable'>,
): ConnectionGater {
  const blocked = (peer: PeerId): boolean => offences.isBlocked(peer.toString() as NodeId)
  const unwanted = (address: Multiaddr, peer: string | undefined): boolean =>
    network === 'public' && mayBePrivate(address) && !trusted.allows(address, peer)
  return {
    denyDialPeer(peer) {
      // Throwing gives the dial an error that names the cause.
      fullPeers?.assertDialable(peer.toString())
      return blocked(peer)
    },
    denyDialMultiaddr: (address) => unwanted(address, getTargetPeerId(address)),
    denyInboundEncryptedConnection: blocked,
    denyInboundRelayReservation: blocked,
    denyInboundRelayedConnection: (_relay, remote) => blocked(remote),
    // Returning true keeps the address.
    filterMultiaddrForPeer: (peer, address) => !unwanted(address, peer.toString()),
  }
}

/** Strips the peer id and any circuit suffix, so that a relayed address is trusted if its relay is. */
function withoutPeer(address: Multiaddr): string {
  return address.toString().replace(/\/p2p\/[^/]+(\/p2p-circuit(\/p2p\/[^/]+)?)?$/, '')
}
