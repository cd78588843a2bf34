import { decode, encode, type NodeId, orUndefined } from '@askee/core'
import type { Connection } from '@libp2p/interface'
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr'
import { z } from 'zod'
import type { MeshParts } from '../parts.ts'
import { createSaver } from '../peer-store-saver.ts'
import { crossesRouters, getHost } from '../reach/addresses.ts'
import { type MeshStorage, SealedFile } from '../sealed-file.ts'
import { mayBePrivate } from '../special-addresses.ts'
import { MAX_PARTNER_ADDRESSES, MAX_PARTNERS } from './defaults.ts'

/** Matches a TCP or plain WebSocket address of an IP host, and captures it without the peer id. */
const DIRECT_ADDRESS = /^(\/ip[46]\/[\da-f.:]{2,45}\/tcp\/\d{1,5}(?:\/ws)?)(?:\/p2p\/\w+)?$/
const MAX_FILE_BYTES = MAX_PARTNERS * 512

const fileSchema = z.strictObject({
  version: z.literal(1),
  peers: z
    .array(
      z.tuple([z.string().max(128), z.array(z.string().regex(DIRECT_ADDRESS)).max(MAX_PARTNER_ADDRESSES)]),
    )
    .max(MAX_PARTNERS),
})

export interface PartnerAddressStoreComponents extends MeshParts<'clock' | 'timers' | 'random' | 'logger'> {
  readonly isPartner: (peer: NodeId) => boolean
}

/**
 * Persists in `partners.sealed` where each peer listened when it was last connected directly. The peer store cannot serve for that,
 * because any peer can add to its entries.
 *
 * A consent follows the connection, so the addresses of all peers are recorded. They are used only while the peer is a partner.
 */
export class PartnerAddressStore {
  readonly #isPartner: (peer: NodeId) => boolean
  readonly #file: SealedFile
  readonly #saver: ReturnType<typeof createSaver>
  readonly #capacity: number
  /** The most recently connected peer comes last. */
  readonly #addresses = new Map<NodeId, readonly string[]>()
  #isChanged = false

  constructor(memory: MeshStorage, components: PartnerAddressStoreComponents, capacity = MAX_PARTNERS) {
    this.#isPartner = components.isPartner
    this.#file = new SealedFile(memory, 'partners.sealed', components.random, components.logger)
    this.#saver = createSaver(() => this.#write(), components)
    this.#capacity = capacity
  }

  async load(): Promise<void> {
    const file = await this.#file.read(MAX_FILE_BYTES, (bytes) => decode(bytes, fileSchema, MAX_FILE_BYTES))
    for (const [peer, addresses] of file?.peers ?? []) this.#addresses.set(peer as NodeId, addresses)
  }

  /** Writes the pending changes. */
  close(): Promise<void> {
    return this.#saver.end()
  }

  /**
   * Records those of a peer's listen addresses that are on the connection's remote host, so that no peer can name another host.
   * @param isLocal whether the connection certainly comes from the local network. Otherwise private addresses are ignored
   */
  record(
    connection: Pick<Connection, 'remotePeer' | 'remoteAddr'>,
    listenAddresses: readonly Multiaddr[],
    isLocal: boolean,
  ): void {
    if (crossesRouters(connection)) return
    const host = getHost(connection.remoteAddr)
    const addresses = listenAddresses
      .filter((address) => getHost(address) === host && (isLocal || !mayBePrivate(address)))
      .flatMap((address) => DIRECT_ADDRESS.exec(`${address}`)?.[1] ?? [])
      .slice(0, MAX_PARTNER_ADDRESSES)
    if (addresses.length === 0) return
    const peer = connection.remotePeer.toString() as NodeId
    const isUnchanged = this.#addresses.get(peer)?.join() === addresses.join()
    this.#addresses.delete(peer)
    if (this.#addresses.size >= this.#capacity) this.#evict()
    this.#addresses.set(peer, addresses)
    if (isUnchanged) return
    this.#isChanged = true
    this.#saver.soon(this.#addresses.size)
  }

  /** Whether this is a recorded address of a current partner. */
  allows(address: Multiaddr, peer: NodeId): boolean {
    const isRecorded = this.#addresses.get(peer)?.includes(DIRECT_ADDRESS.exec(`${address}`)?.[1] ?? '')
    return isRecorded === true && this.#isPartner(peer)
  }

  /** Returns the current partners that have an address, the most recently connected first. */
  partners(): NodeId[] {
    return [...this.#addresses.keys()].filter((peer) => this.#isPartner(peer)).reverse()
  }

  /** Returns a peer's addresses, each ending in its id. */
  addressesOf(peer: NodeId): Multiaddr[] {
    const addresses = this.#addresses.get(peer) ?? []
    return addresses.flatMap((address) => orUndefined(() => multiaddr(`${address}/p2p/${peer}`)) ?? [])
  }

  /** Deletes a tenth of the entries, oldest first. Partners go last, so that a flood of new ids does not displace them. */
  #evict(): void {
    const { others = [], partners = [] } = Object.groupBy(this.#addresses.keys(), (peer) =>
      this.#isPartner(peer) ? 'partners' : 'others',
    )
    const evicted = [...others, ...partners].slice(0, Math.ceil(this.#capacity / 10))
    for (const peer of evicted) this.#addresses.delete(peer)
  }

  async #write(): Promise<void> {
    if (!this.#isChanged) return
    this.#isChanged = false
    try {
      await this.#file.write(encode({ version: 1, peers: [...this.#addresses] }))
    } catch (error) {
      this.#isChanged = true
      throw error
    }
  }
}
