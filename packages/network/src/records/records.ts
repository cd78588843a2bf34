import {
  AskeeError,
  bytesEqual,
  type Clock,
  type RecordKey,
  type SignedRecord,
  type Timers,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import type { KadDHT } from '@libp2p/kad-dht'
import { withDeadline } from '../deadline.ts'
import { DHT_TIMEOUT_MS } from '../defaults.ts'
import { encodeRecord, toDhtKey } from './codec.ts'
import { findNewestRecord } from './get.ts'
import type { RecordMaintenance } from './maintenance.ts'
import { storeRecord } from './put.ts'

export interface DhtRecordServiceComponents {
  readonly identity: Identity
  readonly dht: KadDHT
  readonly clock: Clock
  readonly timers: Timers
  readonly maintenance: RecordMaintenance
}

/** Publishes and retrieves signed records in the DHT. */
export class DhtRecordService {
  readonly #components: DhtRecordServiceComponents

  constructor(components: DhtRecordServiceComponents) {
    this.#components = components
  }

  put(
    draft: Omit<SignedRecord, 'owner'>,
    options: { quorum: number; signal?: AbortSignal },
  ): Promise<{ acknowledged: number }> {
    return withDeadline(this.#components.timers, DHT_TIMEOUT_MS, options.signal, (signal) =>
      this.#put(draft, options.quorum, signal),
    )
  }

  get(key: RecordKey, options: { signal?: AbortSignal } = {}): Promise<SignedRecord | undefined> {
    const { dht, clock, timers } = this.#components
    return withDeadline(timers, DHT_TIMEOUT_MS, options.signal, async (signal) => {
      const found = await findNewestRecord(dht, toDhtKey(key), clock, signal)
      return found?.record
    })
  }

  async #put(
    draft: Omit<SignedRecord, 'owner'>,
    quorum: number,
    signal: AbortSignal,
  ): Promise<{ acknowledged: number }> {
    const { identity, dht, clock, maintenance } = this.#components
    const { record, bytes } = encodeRecord(identity, draft)
    if (record.expires <= clock.now()) throw new AskeeError('mesh/invalid-record', 'the record has expired')
    const key = toDhtKey(record)
    const acknowledged = await storeRecord(dht, key, bytes, signal)
    maintenance.remember(key, bytes)
    if (acknowledged >= quorum) return { acknowledged }
    const known = await findNewestRecord(dht, key, clock, signal)
    if (known !== undefined && !bytesEqual(known.bytes, bytes) && known.record.sequence >= record.sequence) {
      throw new AskeeError(
        'mesh/stale-record',
        `expected a sequence above ${known.record.sequence}, received ${record.sequence}`,
      )
    }
    throw new AskeeError('mesh/no-quorum', `expected ${quorum} acknowledgements, received ${acknowledged}`, {
      acknowledged,
    })
  }
}
