import type { Clock } from '@askee/core'
import type { Multiaddr } from '@multiformats/multiaddr'
import {
  GUARANTEED_HANDSHAKES_PER_ADDRESS,
  INBOUND_RATE_PER_ADDRESS,
  INBOUND_RATE_PER_RELAY,
  MAX_INBOUND_HANDSHAKES,
  MAX_INBOUND_HANDSHAKES_OVERLOADED,
  UNRESERVED_INBOUND_HANDSHAKES,
} from '../defaults.ts'
import { PeerRateLimiter } from '../limits.ts'

const LOAD_SAMPLE_MS = 100
const OVERLOAD_UTILIZATION = 0.9

/** Starts counting a handshake and returns the function that ends it, or undefined if the connection must be refused. */
export type InboundGate = (remote: Multiaddr) => (() => void) | undefined

/**
 * Limits the rate of inbound connections from each address, and the concurrent handshakes of each address and of all.
 * @param isOverloaded whether this node has no CPU time to spare. It then admits few peers at a time, so that a returning crowd
 * does not delay the pings and requests of those that are already connected until they time out
 */
export function createInboundGate(clock: Clock, isOverloaded: () => boolean = () => false): InboundGate {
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
    const [limit, unreserved] = isOverloaded()
      ? [MAX_INBOUND_HANDSHAKES_OVERLOADED, MAX_INBOUND_HANDSHAKES_OVERLOADED / 2]
      : [MAX_INBOUND_HANDSHAKES, UNRESERVED_INBOUND_HANDSHAKES]
    if (total >= (isGuaranteed ? limit : unreserved)) return undefined
    if (!(/\/(p2p-circuit|webrtc)\b/.test(`${remote}`) ? relayed : direct).take(source)) return undefined
    count(source, 1)
    return () => count(source, -1)
  }
}

/** Returns a function that reports whether the event loop was hardly ever idle since the last sample. */
export function createOverloadDetector(): () => boolean {
  let last = performance.eventLoopUtilization()
  let isOverloaded = false
  return () => {
    const { active, idle, utilization } = performance.eventLoopUtilization(last)
    if (active + idle < LOAD_SAMPLE_MS) return isOverloaded
    last = performance.eventLoopUtilization()
    isOverloaded = utilization > OVERLOAD_UTILIZATION
    return isOverloaded
  }
}

/** Returns the host of an address or of its relay, as `subscriberOf` groups it. */
export function sourceOf(address: Multiaddr): string {
  return subscriberOf(address.getComponents()[0]?.value ?? '')
}

/** Returns the /64 prefix of an IPv6 address, because one subscriber owns all of it, and any other host unchanged. */
export function subscriberOf(host: string): string {
  if (!host.includes(':') || host.startsWith('::')) return host
  const [head = [], tail = []] = host.split('::').map((part) => part.split(':'))
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => '0')
  return [...head, ...zeros, ...tail].slice(0, 4).join(':')
}
