import { AskeeError, bytesEqual, type Clock, type Mesh } from '@askee/core'
import type { KadDHT } from '@libp2p/kad-dht'
import { withDeadline } from '../deadline.ts'
import { DHT_TIMEOUT_MS } from '../defaults.ts'
import type { MeshParts } from '../parts.ts'
import {
  encodeRecord,
  invalidRecordError,
  type StoredRecord,
  selectNewestRecord,
  staleRecordError,
  toDhtKey,
} from './codec.ts'
import type { RecordMaintenance } from './maintenance.ts'
import { tryDecodeRecord } from './validator.ts'

/** Publishes and retrieves signed records in the DHT. */
export function createRecordService(
  dht: KadDHT,
  maintenance: RecordMaintenance,
  { identity, clock, timers }: MeshParts<'identity' | 'clock' | 'timers'>,
): Pick<Mesh, 'putRecord' | 'getRecord'> {
  return {
    putRecord: (draft, { quorum, signal }) =>
      withDeadline(timers, DHT_TIMEOUT_MS, signal, async (limit) => {
        const { record, bytes } = encodeRecord(identity, draft)
        if (record.expires <= clock.now()) throw invalidRecordError('the record has expired')
        const key = toDhtKey(record)
        const acknowledged = await storeRecord(dht, key, bytes, limit)
        maintenance.remember(key, bytes)
        if (acknowledged >= quorum) return { acknowledged }
        const known = await findNewestRecord(dht, key, clock, limit)
        if (known && !bytesEqual(known.bytes, bytes) && known.record.sequence >= record.sequence)
          throw staleRecordError(known.record, record)
        const message = `expected ${quorum} acknowledgements, received ${acknowledged}`
        throw new AskeeError('mesh/no-quorum', message, { acknowledged })
      }),
    getRecord: (key, options) =>
      withDeadline(timers, DHT_TIMEOUT_MS, options?.signal, async (limit) => {
        const found = await findNewestRecord(dht, toDhtKey(key), clock, limit)
        return found?.record
      }),
  }
}

/**
 * Stores a record at the nodes closest to its key. Returns how many other nodes confirmed storing it, a count that kad-dht does
 * not report.
 * @throws AskeeError `mesh/stale-record` if this node stores a newer version
 */
export async function storeRecord(
  dht: KadDHT,
  key: Uint8Array,
  bytes: Uint8Array,
  signal: AbortSignal,
): Promise<number> {
  const confirmed = new Set<string>()
  try {
    for await (const event of dht.put(key, bytes, { signal })) {
      if (event.name !== 'PEER_RESPONSE' || event.messageName !== 'PUT_VALUE') continue
      if (event.record !== undefined && bytesEqual(event.record.value, bytes)) {
        confirmed.add(event.from.toString())
      }
    }
  } catch (error) {
    if ((error as Error).name !== 'StaleRecordError') throw error
    throw new AskeeError('mesh/stale-record', 'this computer stores a newer version', {}, { cause: error })
  }
  return confirmed.size
}

/**
 * Returns the newest valid record among all DHT responses. kad-dht's own selection is not used, because it throws if
 * any peer holds an old record and refuses to update it.
 */
async function findNewestRecord(
  dht: KadDHT,
  key: Uint8Array,
  clock: Clock,
  signal: AbortSignal,
): Promise<StoredRecord | undefined> {
  const found: StoredRecord[] = []
  const take = (value: Uint8Array): void => {
    const record = tryDecodeRecord(key, value, clock)
    if (record !== undefined) found.push(record)
  }
  try {
    for await (const event of dht.get(key, { signal })) {
      if (event.name === 'VALUE') take(event.value)
      if (event.name === 'PEER_RESPONSE' && event.record !== undefined) take(event.record.value)
    }
  } catch (error) {
    if (signal.aborted && found.length === 0) throw error
  }
  return selectNewestRecord(found)
}
