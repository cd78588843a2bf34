import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { MAX_LASTING_FRAGMENT_BYTES } from './document.ts'

/** Stores a lasting fragment. The response is empty once it is on disk, or else the holder's newer version. */
export const STORE_PROTOCOL: ProtocolName = '/askee/fragments/keep-lasting/1'
/** Fetches a lasting fragment by its DHT key. The response is empty if there is none. */
export const FETCH_PROTOCOL: ProtocolName = '/askee/fragments/find-lasting/1'

export const STORE_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_LASTING_FRAGMENT_BYTES,
  maxResponseBytes: MAX_LASTING_FRAGMENT_BYTES,
  ratePerSecond: 1,
  burst: 20,
  concurrency: 4,
}
export const FETCH_LIMITS: ProtocolLimits = { ...STORE_LIMITS, maxRequestBytes: 32 }
