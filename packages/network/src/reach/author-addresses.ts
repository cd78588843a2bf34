import { type Clock, decode, encode, errorText, type Logger, type NodeId } from '@askee/core'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { Gossip } from '../gossip.ts'
import type { AskeeNode } from '../libp2p-node.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { ADDRESSES_TOPIC, addressesSchema, MAX_ADDRESSES, MAX_ADDRESSES_BYTES } from './addresses-topic.ts'

/** Unchanged addresses are told again after this time: whoever joined later has not heard them. */
const REPEAT_MS = 10_000

export interface AuthorAddressesComponents {
  readonly libp2p: AskeeNode
  readonly gossip: Gossip
  readonly network: 'local' | 'public'
  readonly clock: Clock
  readonly logger: Logger
}

/** Tells listeners of a topic where its author is reached, and remembers what others tell: nobody has to look them up. */
export class AuthorAddresses {
  readonly #components: AuthorAddressesComponents
  #told = { addresses: '', at: Number.NEGATIVE_INFINITY }

  constructor(components: AuthorAddressesComponents) {
    this.#components = components
  }

  /** @returns ends it */
  listen(): () => void {
    return this.#components.gossip.subscribe(
      ADDRESSES_TOPIC,
      ({ from, body }) => void this.#heard(from, body),
    )
  }

  /** Called before a message that others will answer. */
  async tell(): Promise<void> {
    const { clock, gossip, logger } = this.#components
    const addresses = this.#own()
    const now = clock.monotonic()
    const same = addresses.join() === this.#told.addresses
    if (addresses.length === 0 || (same && now < this.#told.at + REPEAT_MS)) return
    this.#told = { addresses: addresses.join(), at: now }
    await gossip
      .publish(ADDRESSES_TOPIC, encode({ v: 1, addresses }))
      .catch((error: unknown) =>
        logger.debug({ error: errorText(error) }, 'the addresses of this node were not published'),
      )
  }

  /** Without those for a direct connection through routers: it is arranged over the relay, whose address is among them. */
  #own(): string[] {
    const { libp2p, network } = this.#components
    return libp2p
      .getMultiaddrs()
      .filter((address) => network === 'local' || !mayBePrivate(address))
      .map(String)
      .filter((address) => !address.includes('/webrtc'))
      .slice(0, MAX_ADDRESSES)
  }

  async #heard(from: NodeId, body: Uint8Array): Promise<void> {
    const { libp2p, logger } = this.#components
    if (from === libp2p.peerId.toString()) return
    try {
      const { addresses } = decode(body, addressesSchema, MAX_ADDRESSES_BYTES)
      // The gater looks at them before one is dialled.
      await libp2p.peerStore.merge(peerIdFromString(from), {
        multiaddrs: addresses.map((at) => multiaddr(at)),
      })
    } catch (error) {
      logger.debug({ node: from, error: errorText(error) }, 'addresses of an author were not accepted')
    }
  }
}
