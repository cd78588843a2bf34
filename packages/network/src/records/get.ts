import type { Clock } from '@askee/core'
import type { KadDHT } from '@libp2p/kad-dht'
import { type StoredRecord, selectNewestRecord } from './codec.ts'
import { tryDecodeRecord } from './validator.ts'

/**
 * Returns the newest valid record among all DHT responses. kad-dht's own selection is not used, because it throws if
 * any peer holds an old record and refuses to update it.
 */
export async function findNewestRecord(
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
