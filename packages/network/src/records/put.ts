import { bytesEqual } from '@askee/core'
import type { KadDHT } from '@libp2p/kad-dht'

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
  for await (const event of dht.put(key, bytes, { signal })) {
    if (event.name !== 'PEER_RESPONSE' || event.messageName !== 'PUT_VALUE') continue
    if (event.record !== undefined && bytesEqual(event.record.value, bytes)) {
      confirmed.add(event.from.toString())
    }
  }
  return confirmed.size
}
