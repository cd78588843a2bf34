import type { Clock } from '@askee/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import {
  GUARANTEED_HANDSHAKES_PER_ADDRESS,
  INBOUND_RATE_PER_ADDRESS,
  INBOUND_RATE_PER_RELAY,
  MAX_INBOUND_HANDSHAKES,
  UNRESERVED_INBOUND_HANDSHAKES,
} from '../defaults.ts'
import { PeerRateLimiter } from '../limits.ts'

/** Starts counting a handshake and returns the function that ends it, or undefined if the connection must be refused. */
export type InboundGate = (remote: Multiaddr) => (() => void) | undefined

/** Limits the rate of inbound connections from each address, and the concurrent handshakes of each address and of all. */
export function createInboundGate(clock: Clock): InboundGate {
  const direct = new PeerRateLimiter(INBOUND_RATE_PER_ADDRESS, clock)
  const relayed = new PeerRateLimiter(INBOUND_RATE_PER_RELAY, clock)
  const handshakes = new Map<string, number>()
  let total = 0
  const count = (source: string, change: number): void => {
    const running = (handshakes.get(source) ?? 0) + change
    if (running === 0) handshakes.delete(source)
    else handshakes.set(source, running)
    total += change
  }
  return (remote) => {
    const source = sourceOf(remote)
    const isGuaranteed = (handshakes.get(source) ?? 0) < GUARANTEED_HANDSHAKES_PER_ADDRESS
    if (total >= (isGuaranteed ? MAX_INBOUND_HANDSHAKES : UNRESERVED_INBOUND_HANDSHAKES)) return undefined
    if (!(/\/(p2p-circuit|webrtc)\b/.test(`${remote}`) ? relayed : direct).take(source)) return undefined
    count(source, 1)
    return () => count(source, -1)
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
