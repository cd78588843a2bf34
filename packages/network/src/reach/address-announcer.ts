import { decode, encode, errorText, type NodeId } from '@askee/core'
import { peerIdFromString } from '@libp2p/peer-id'
import { multiaddr } from '@multiformats/multiaddr'
import type { GossipTopicService } from '../gossip.ts'
import type { MeshParts } from '../parts.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { isRelayed } from './addresses.ts'
import {
  ADDRESSES_TOPIC,
  addressAnnouncementSchema,
  MAX_ADDRESS_ANNOUNCEMENT_BYTES,
  MAX_ANNOUNCED_ADDRESSES,
} from './addresses-topic.ts'

/** Unchanged addresses are announced again after this time, for nodes that joined after the last announcement. */
const REPEAT_MS = 10_000

/**
 * Announces this node's addresses by gossip, and stores the addresses that other nodes announce. A node can then reply to the
 * author of a gossip message without a DHT lookup. Call `announce` before publishing a message that expects replies.
 */
export function startAddressAnnouncer(
  gossip: GossipTopicService,
  network: 'local' | 'public',
  { libp2p, clock, logger }: MeshParts<'libp2p' | 'clock' | 'logger'>,
): { announce: () => Promise<void>; stop: () => void } {
  let announced = { addresses: '', at: Number.NEGATIVE_INFINITY }

  const announce = async (): Promise<void> => {
    const addresses = libp2p
      .getMultiaddrs()
      .filter((address) => network === 'local' || isRelayed(address) || !mayBePrivate(address))
      .map(String)
      // Peers can derive the WebRTC addresses from the relayed ones.
      .filter((address) => !address.includes('/webrtc'))
      .slice(0, MAX_ANNOUNCED_ADDRESSES)
    const now = clock.monotonic()
    const same = addresses.join() === announced.addresses
    if (addresses.length === 0 || (same && now < announced.at + REPEAT_MS)) return
    announced = { addresses: addresses.join(), at: now }
    await gossip.publish(ADDRESSES_TOPIC, encode({ v: 1, addresses })).catch((error: unknown) => {
      logger.debug({ error: errorText(error) }, 'the addresses of this computer were not published')
    })
  }

  const store = async (from: NodeId, body: Uint8Array): Promise<void> => {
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

  return { announce, stop: gossip.subscribe(ADDRESSES_TOPIC, ({ from, body }) => void store(from, body)) }
}
