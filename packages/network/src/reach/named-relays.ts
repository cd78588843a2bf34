import { peerIdFromString } from '@libp2p/peer-id'
import type { Multiaddr } from '@multiformats/multiaddr'
import type { BootstrapPeerTracker } from '../bootstrap-peer-tracker.ts'
import type { TrustedAddresses } from '../gater.ts'
import type { MeshParts } from '../parts.ts'
import { type PeerEvictionTracker, peerDatastoreKey } from '../peer-eviction.ts'
import type { PeerManager } from '../peer-manager.ts'
import { getTargetPeerId } from './addresses.ts'

export interface NamedRelaysComponents extends MeshParts<'libp2p'> {
  readonly trusted: TrustedAddresses
  readonly known: PeerEvictionTracker
  readonly firstPeers: BootstrapPeerTracker
  readonly peerManager: PeerManager
}

/** The relays that the user chose in addition to the bootstrap peers. They can change while the node runs. */
export class NamedRelays {
  readonly #components: NamedRelaysComponents
  readonly #bootstrap: readonly Multiaddr[]
  readonly #choices = new Map<string, 'always' | 'never'>()

  constructor(components: NamedRelaysComponents, bootstrap: readonly Multiaddr[]) {
    this.#components = components
    this.#bootstrap = bootstrap
  }

  /** Returns whether the node must or must not listen at a relay, or undefined if the user has not decided. */
  choiceOf(relay: string): 'always' | 'never' | undefined {
    return this.#choices.get(relay)
  }

  set(relays: readonly Multiaddr[]): void {
    const { trusted, firstPeers, peerManager } = this.#components
    const all = [...relays, ...this.#bootstrap]
    const wanted = new Set(all.map(getTargetPeerId))
    for (const [relay, choice] of this.#choices) {
      if (wanted.has(relay)) this.#choices.delete(relay)
      else if (choice === 'always') {
        this.#choices.set(relay, 'never')
        void this.#forget(relay)
      }
    }
    for (const address of relays) {
      trusted.addAddress(address)
      this.#choices.set(getTargetPeerId(address) as string, 'always')
    }
    firstPeers.setBootstrap(all)
    peerManager.setBootstrap(all)
  }

  /** Runs `visit`, which may dial the relay. A relay that the node did not use before is not used afterwards either. */
  async withTrial<T>(address: Multiaddr, visit: () => Promise<T>): Promise<T> {
    const { libp2p, trusted, known } = this.#components
    const relay = getTargetPeerId(address) as string
    const id = peerIdFromString(relay)
    const isPinned = (): boolean =>
      this.choiceOf(relay) === 'always' || known.priority(peerDatastoreKey(id)).kept
    trusted.addAddress(address)
    if (isPinned() || libp2p.getConnections(id).length > 0) return visit()
    const wasRemoved = this.#choices.has(relay)
    this.#choices.set(relay, 'never')
    try {
      return await visit()
    } finally {
      if (!isPinned()) await this.#forget(relay)
      if (!wasRemoved && this.choiceOf(relay) === 'never') this.#choices.delete(relay)
    }
  }

  async #forget(node: string): Promise<void> {
    const { libp2p, known } = this.#components
    try {
      const relay = peerIdFromString(node)
      known.update(peerDatastoreKey(relay), { kept: false, reached: 0 })
      // libp2p redials a peer that has the tag of a reservation.
      await libp2p.peerStore.patch(relay, { tags: {} })
      await libp2p.hangUp(relay)
      await libp2p.peerStore.patch(relay, { multiaddrs: [] })
    } catch {
      // The node has stopped, or the id is invalid and was never dialled.
    }
  }
}
