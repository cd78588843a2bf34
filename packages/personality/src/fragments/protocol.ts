import type { ProtocolLimits, ProtocolName } from '@askee/core'
import { MAX_FRAGMENT_BYTES } from './document.ts'

/** The protocol by which a node asks a peer to store a fragment. The response is empty. */
export const FRAGMENT_STORAGE_PROTOCOL: ProtocolName = '/askee/fragments/keep/1'
/** The protocol for fetching a fragment by its 32-byte DHT key. The response is empty if there is none. */
export const FRAGMENT_LOOKUP_PROTOCOL: ProtocolName = '/askee/fragments/find/1'

/** Limits for store requests. An owner has three fragments, and resends each at most once in 15 seconds. */
export const FRAGMENT_STORAGE_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: MAX_FRAGMENT_BYTES,
  maxResponseBytes: 0,
  ratePerSecond: 1,
  burst: 20,
  concurrency: 4,
}

export const FRAGMENT_LOOKUP_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: 32,
  maxResponseBytes: MAX_FRAGMENT_BYTES,
  ratePerSecond: 5,
  burst: 50,
  concurrency: 8,
}
