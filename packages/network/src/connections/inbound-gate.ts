import type { Clock } from '@askee/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import {
  INBOUND_RATE_PER_ADDRESS,
  INBOUND_RATE_PER_RELAY,
  MAX_INBOUND_HANDSHAKES,
  MAX_INBOUND_HANDSHAKES_PER_ADDRESS,
} from '../defaults.ts'
import { createRequestLimiter } from '../limits.ts'

/** Starts counting a handshake and returns the function that ends it, or undefined if the connection must be refused. */
export type InboundGate = (remote: Multiaddr) => (() => void) | undefined

/** Limits the rate of inbound connections from each address, and the concurrent handshakes of each address and of all. */
export function createInboundGate(clock: Clock): InboundGate {
  const concurrency = MAX_INBOUND_HANDSHAKES_PER_ADDRESS
  const direct = createRequestLimiter({ ...INBOUND_RATE_PER_ADDRESS, concurrency }, clock)
  const relayed = createRequestLimiter({ ...INBOUND_RATE_PER_RELAY, concurrency }, clock)
  let handshakes = 0
  return (remote) => {
    if (handshakes >= MAX_INBOUND_HANDSHAKES) return undefined
    const end = (/\/(p2p-circuit|webrtc)\b/.test(`${remote}`) ? relayed : direct)(sourceOf(remote))
    if (end === undefined) return undefined
    handshakes++
    return () => {
      handshakes--
      end()
    }
  }
}

/** Returns the host of an address or of its relay. For IPv6 it returns the /64 prefix, because one subscriber owns all of it. */
export function sourceOf(address: Multiaddr): string {
  const { name, value = '' } = address.getComponents()[0] ?? {}
  if (name !== 'ip6' || value.startsWith('::')) return value
  const [head = [], tail = []] = value.split('::').map((part) => part.split(':'))
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return [...head, ...zeros, ...tail].slice(0, 4).join(':')
}
