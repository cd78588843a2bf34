import type { ProtocolLimits, ProtocolName } from '@askee/core'

/**
 * Notifies a peer of the TCP port on which this node listens at a public IPv4 address. Identify withholds such an address until
 * distant peers confirm it, which never happens within a campus. The request is the port in two bytes, big-endian.
 */
export const PORT_PROTOCOL: ProtocolName = '/askee/connection/port/1'

export const PORT_LIMITS: ProtocolLimits = {
  maxRequestBytes: 2,
  maxResponseBytes: 0,
  ratePerSecond: 1,
  burst: 10,
  concurrency: 2,
}
