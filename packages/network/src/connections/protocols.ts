import type { ProtocolLimits, ProtocolName } from '@askee/core'

/** Asks a peer whether the connection to it may be closed. The request and the response are one byte each. */
export const RELEASE_PROTOCOL: ProtocolName = '/askee/connection/release/1'
/** Notifies a peer that it is about to be disconnected because this node is full. Both bodies are empty. */
export const FULL_PROTOCOL: ProtocolName = '/askee/connection/full/1'

/** The request of `RELEASE_PROTOCOL`: how far the sender is above its target. */
export const RELEASE_REQUESTS = { surplus: 0, crowded: 1 } as const
/** The response of `RELEASE_PROTOCOL`. */
export const RELEASE_RESPONSES = { agreed: 0, later: 1, needed: 2 } as const

export const CONNECTION_PROTOCOL_LIMITS: ProtocolLimits = {
  maxRequestBytes: 1,
  maxResponseBytes: 1,
  ratePerSecond: 2,
  burst: 10,
  concurrency: 2,
}

/** Whether a request of this protocol shows that the connection is in use. */
export function countsAsActivity(protocol: string): boolean {
  return !protocol.startsWith('/askee/connection/')
}
