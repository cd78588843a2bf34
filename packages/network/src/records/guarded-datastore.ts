import { AskeeError, type Clock, type NodeId } from '@askee/core'
import { NotFoundError } from '@libp2p/interface'
import { Record as DhtRecord } from '@libp2p/kad-dht'
import { BaseDatastore } from 'datastore-core'
import { Key, type Pair } from 'interface-datastore'
import { base32 } from 'multiformats/bases/base32'
import { MAX_PEER_ENTRY_BYTES } from '../defaults.ts'
import { PEER_DATASTORE_PREFIX, PeerEvictionTracker } from '../peer-eviction.ts'
import { decodeRecord, isNewerRecord, staleRecordError } from './codec.ts'
import { RecordQuota } from './record-quota.ts'
import { tryDecodeRecord } from './validator.ts'

export const RECORD_DATASTORE_PREFIX = '/dht/record/'
/** Returns the datastore key under which kad-dht stores the record of a DHT key. */
export function toRecordDatastoreKey(dhtKey: Uint8Array): Key {
  return keyOf(`${RECORD_DATASTORE_PREFIX}${base32.baseEncode(dhtKey)}`)
}

const PROVIDER_PREFIX = '/dht/provider/'

/**
 * libp2p's in-memory datastore, with the checks that kad-dht omits. A record is replaced only by a higher
 * sequence, only Askee's namespace is accepted, and records and peers are capped. Provider records are refused,
 * because they would reveal who has a block.
 */
export class ValidatingDhtDatastore extends BaseDatastore {
  readonly #clock: Clock
  readonly #known: PeerEvictionTracker
  readonly #entries = new Map<string, Uint8Array>()
  readonly #quota: RecordQuota

  constructor(clock: Clock, self: NodeId, known: PeerEvictionTracker = new PeerEvictionTracker(self)) {
    super()
    this.#known = known
    this.#clock = clock
    this.#quota = new RecordQuota(self)
  }

  /**
   * Stores a value if it passes the record and capacity checks.
   * @throws AskeeError `mesh/stale-record` | `mesh/invalid-record` | `mesh/full` | `mesh/refused`
   */
  override put(key: Key, value: Uint8Array): Key {
    const name = key.toString()
    if (name.startsWith(RECORD_DATASTORE_PREFIX)) this.#admitRecord(key, name, value)
    if (name.startsWith(PROVIDER_PREFIX)) throw new AskeeError('mesh/refused', 'blocks are not announced')
    if (name.startsWith(PEER_DATASTORE_PREFIX)) {
      // Other nodes can inflate an entry with fake addresses. Reaching the peer replaces them with its own.
      if (value.byteLength > MAX_PEER_ENTRY_BYTES)
        throw new AskeeError('mesh/refused', 'the entry for a peer is too large')
      for (const evicted of this.#known.add(name)) this.#entries.delete(evicted)
    }
    this.#entries.set(name, value)
    return key
  }

  override delete(key: Key): void {
    this.#quota.release(key.toString())
    this.#known.forget(key.toString())
    this.#entries.delete(key.toString())
  }

  override get(key: Key): Uint8Array {
    const value = this.#entries.get(key.toString())
    if (value === undefined) throw new NotFoundError(`nothing under ${key}`)
    return value
  }

  override has(key: Key): boolean {
    return this.#entries.has(key.toString())
  }

  override *_all(): Generator<Pair> {
    for (const [name, value] of [...this.#entries]) yield { key: keyOf(name), value }
  }

  override *_allKeys(): Generator<Key> {
    for (const name of [...this.#entries.keys()]) yield keyOf(name)
  }

  #admitRecord(key: Key, name: string, value: Uint8Array): void {
    const offered = DhtRecord.deserialize(value)
    const next = decodeRecord(offered.key, offered.value, this.#clock.now())
    if (this.has(key)) {
      const stored = DhtRecord.deserialize(this.get(key))
      const current = tryDecodeRecord(stored.key, stored.value, this.#clock)
      if (current && isNewerRecord(current, next)) throw staleRecordError(current.record, next.record)
    }
    const evicted = this.#quota.take(name, next.record.owner, offered.key)
    if (evicted !== undefined) this.#entries.delete(evicted)
  }
}

function keyOf(name: string): Key {
  return new Key(name, false)
}
