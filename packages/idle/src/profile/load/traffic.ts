import type { Milliseconds, Timestamp } from '@askee/core'
import { createOwnTrafficCounter } from '../own-traffic.ts'
import type { InterfaceCounters } from './sensors.ts'

/** Header bytes per packet: Ethernet 14, IPv6 40, TCP with timestamps 32. */
const HEADER_BYTES = 86
/** Fraction added to our own traffic to cover bytes that no counter sees: retransmissions, and WebRTC headers (about 6 %). */
const OWN_OVERHEAD = 0.1

export interface TrafficMonitorComponents {
  /** Returns the total bytes that Askee has sent and received over connections other than TCP. */
  readonly datagrams: () => number
}

export interface TrafficMonitor {
  /** Mbit/s of other programs, excluding loopback: the lower of the last two intervals' rates. Null until the third reading. */
  read(at: Timestamp, interfaces: readonly InterfaceCounters[] | null): number | null
  close(): void
}

/** Measures network traffic other than our own. */
export function watchTraffic({ datagrams }: TrafficMonitorComponents): TrafficMonitor {
  const own = createOwnTrafficCounter()
  let last: { readonly at: Timestamp; readonly all: number; readonly own: number } | null = null
  let before: number | null = null
  return {
    read(at, interfaces) {
      const all = interfaces && sumPayloadBytes(interfaces)
      const now = all === null ? null : { at, all, own: own.bytes() + datagrams() }
      const traffic = now && last && otherProgramsMbps(now.all - last.all, now.own - last.own, at - last.at)
      // Buffering skews the two counters, so a single reading may attribute our own bytes to other programs.
      const steady = traffic === null || before === null ? null : Math.min(before, traffic)
      last = now
      before = traffic
      return steady
    },
    close: () => own.close(),
  }
}

/** Traffic of other programs in Mbit/s, rounded to one decimal. */
export function otherProgramsMbps(all: number, own: number, time: Milliseconds): number | null {
  if (time <= 0) return null
  return Math.round((Math.max(0, all - own * (1 + OWN_OVERHEAD)) * 8) / time / 100) / 10
}

function sumPayloadBytes(interfaces: readonly InterfaceCounters[]): number {
  // Bridges and tunnels would count the bytes of a physical device twice. A container has no physical device.
  const physical = interfaces.filter(({ isPhysical }) => isPhysical)
  return (physical.length > 0 ? physical : interfaces).reduce(
    (sum, { bytes, packets }) => sum + bytes - packets * HEADER_BYTES,
    0,
  )
}
