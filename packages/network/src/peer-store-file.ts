import { decode, encode, type Logger, type Random } from '@askee/core'
import { type Datastore, Key } from 'interface-datastore'
import { z } from 'zod'
import {
  MAX_OWN_RECORDS_BYTES,
  MAX_PEER_ENTRY_BYTES,
  MAX_PEER_STORE_BYTES,
  MAX_STORED_PEERS,
} from './defaults.ts'
import {
  PEER_DATASTORE_PREFIX,
  type PeerEvictionPriority,
  type PeerEvictionTracker,
} from './peer-eviction.ts'
import { type MeshStorage, SealedFile } from './sealed-file.ts'

const pairs = z.array(z.tuple([z.instanceof(Uint8Array), z.instanceof(Uint8Array)]))
const fileSchema = z.strictObject({
  version: z.literal(1),
  peers: z.array(z.tuple([z.string().max(256), z.instanceof(Uint8Array)])).max(MAX_STORED_PEERS + 1),
  merits: z
    .array(
      z.strictObject({ entry: z.string().max(256), kept: z.boolean(), reached: z.number().nonnegative() }),
    )
    .max(MAX_STORED_PEERS)
    .default([]),
  records: pairs,
})

export type OwnRecords = (readonly [key: Uint8Array, bytes: Uint8Array])[]

/**
 * Persists the peer store and this node's own records in `<directory>/mesh.sealed`. Records stored for other nodes are
 * not persisted, because their owners republish them.
 */
export class PeerStoreFile {
  readonly #file: SealedFile
  readonly #known: PeerEvictionTracker

  constructor(memory: MeshStorage, known: PeerEvictionTracker, random: Random, logger: Logger) {
    this.#known = known
    this.#file = new SealedFile(memory, 'mesh.sealed', random, logger)
  }

  /** Loads peers into the datastore and returns this node's records. An unreadable file is set aside and ignored. */
  async load(datastore: Datastore): Promise<OwnRecords> {
    const file = await this.#file.read(MAX_PEER_STORE_BYTES, (bytes) => {
      const content = decode(bytes, fileSchema, MAX_PEER_STORE_BYTES)
      return { ...content, peers: content.peers.map(([key, value]) => [new Key(key), value] as const) }
    })
    if (file === undefined) return []
    for (const [key, value] of file.peers) {
      // The datastore would reject an oversized entry, and the start would fail.
      if (key.toString().startsWith(PEER_DATASTORE_PREFIX) && value.byteLength <= MAX_PEER_ENTRY_BYTES)
        await datastore.put(key, value)
    }
    for (const { entry, ...priority } of file.merits.toSorted((a, b) => a.reached - b.reached))
      this.#known.update(entry, priority)
    return file.records
  }

  /**
   * Writes this node's own records first. Peers follow by priority, and within one priority the most recently dialled come first.
   * Whatever exceeds the size limit is omitted, so that the file can always be read back.
   */
  async save(datastore: Datastore, records: OwnRecords): Promise<void> {
    let taken = 0
    /** Reserves space for an entry, unless the total would exceed `limit`. */
    const reserve = (bytes: number, limit: number): boolean => {
      if (taken + bytes + ENTRY_BYTES > limit) return false
      taken += bytes + ENTRY_BYTES
      return true
    }
    const kept = records
      .toReversed()
      .filter(([key, bytes]) => reserve(key.byteLength + bytes.byteLength, MAX_OWN_RECORDS_BYTES))
    const all: StoredPeer[] = []
    for await (const { key, value } of datastore.query({ prefix: PEER_DATASTORE_PREFIX }))
      all.push({ entry: key.toString(), value, priority: this.#known.priority(key.toString()) })
    // The key is stored twice.
    const fits = ({ entry, value }: StoredPeer): boolean =>
      value.byteLength <= MAX_PEER_ENTRY_BYTES &&
      reserve(value.byteLength + 2 * entry.length, MAX_PEER_STORE_BYTES - ENVELOPE_BYTES)
    // Connected peers can exceed the limit. This node has an entry of its own.
    const fitting = new Set(
      all
        .toSorted(byPriority)
        .slice(0, MAX_STORED_PEERS + 1)
        .filter(fits),
    )
    // Preserve insertion order, which is the eviction order.
    const chosen = all.filter((peer) => fitting.has(peer))
    const peers = chosen.map(({ entry, value }) => [entry, value])
    const merits = chosen
      .filter(({ priority }) => priority.kept || priority.reached > 0)
      .slice(0, MAX_STORED_PEERS)
      .map(({ entry, priority }) => ({ entry, ...priority }))
    await this.#file.write(encode({ version: 1, peers, merits, records: kept.reverse() }))
  }
}

function byPriority({ priority: a }: StoredPeer, { priority: b }: StoredPeer): number {
  return Number(b.kept) - Number(a.kept) || b.reached - a.reached
}

interface StoredPeer {
  readonly entry: string
  readonly value: Uint8Array
  readonly priority: PeerEvictionPriority
}

/** Bytes reserved in the file for the top-level field names and the version. */
const ENVELOPE_BYTES = 1024
/** Bytes reserved per entry for length prefixes and the priority fields. */
const ENTRY_BYTES = 64
