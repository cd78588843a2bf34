import { type Clock, decode, encode, errorText, type Logger, type NodeId } from '@askee/core'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { GossipTopicService } from '../gossip.ts'
import type { AskeeLibp2pNode } from '../libp2p-node.ts'
import { mayBePrivate } from '../special-addresses.ts'
import {
  ADDRESSES_TOPIC,
  addressAnnouncementSchema,
  MAX_ADDRESS_ANNOUNCEMENT_BYTES,
  MAX_ANNOUNCED_ADDRESSES,
} from './addresses-topic.ts'

/** Unchanged addresses are announced again after this time, for nodes that joined after the last announcement. */
const REPEAT_MS = 10_000

export interface AddressAnnouncerComponents {
  readonly libp2p: AskeeLibp2pNode
  readonly gossip: GossipTopicService
  readonly network: 'local' | 'public'
  readonly clock: Clock
  readonly logger: Logger
}

/**
 * Announces this node's addresses by gossip, and stores the addresses that other nodes announce. A node can then reply to the
 * author of a gossip message without a DHT lookup.
 */
export class AddressAnnouncer {
  readonly #components: AddressAnnouncerComponents
  #announced = { addresses: '', at: Number.NEGATIVE_INFINITY }

  constructor(components: AddressAnnouncerComponents) {
    this.#components = components
  }

  /** Starts storing the addresses that other nodes announce. Returns a function that unsubscribes. */
  listen(): () => void {
    return this.#components.gossip.subscribe(
      ADDRESSES_TOPIC,
      ({ from, body }) => void this.#store(from, body),
    )
  }

  /** Announces this node's addresses. Call it before publishing a message that expects replies. */
  async announce(): Promise<void> {
    const { clock, gossip, logger } = this.#components
    const addresses = this.#own()
    const now = clock.monotonic()
    const same = addresses.join() === this.#announced.addresses
    if (addresses.length === 0 || (same && now < this.#announced.at + REPEAT_MS)) return
    this.#announced = { addresses: addresses.join(), at: now }
    await gossip
      .publish(ADDRESSES_TOPIC, encode({ v: 1, addresses }))
      .catch((error: unknown) =>
        logger.debug({ error: errorText(error) }, 'the addresses of this node were not published'),
      )
  }

  /**
   * Returns the addresses to announce. WebRTC addresses are omitted, because peers can derive them from the relayed addresses.
   */
  #own(): string[] {
    const { libp2p, network } = this.#components
    return libp2p
      .getMultiaddrs()
      .filter((address) => network === 'local' || !mayBePrivate(address))
      .map(String)
      .filter((address) => !address.includes('/webrtc'))
      .slice(0, MAX_ANNOUNCED_ADDRESSES)
  }

  async #store(from: NodeId, body: Uint8Array): Promise<void> {
    const { libp2p, logger } = this.#components
    if (from === libp2p.peerId.toString()) return
    try {
      const { addresses } = decode(body, addressAnnouncementSchema, MAX_ADDRESS_ANNOUNCEMENT_BYTES)
      // The connection gater filters them before any dial.
      await libp2p.peerStore.merge(peerIdFromString(from), {
        multiaddrs: addresses.map((at) => multiaddr(at)),
      })
    } catch (error) {
      logger.debug({ node: from, error: errorText(error) }, 'addresses of an author were not accepted')
    }
  }
}
