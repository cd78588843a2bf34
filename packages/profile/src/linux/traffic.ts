import type { Milliseconds, Timestamp } from '@askee/core'
import { createOwnTrafficCounter } from '../own-traffic.ts'
import { readKernelFile } from './files.ts'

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
  read(at: Timestamp): number | null
  close(): void
}

/** Measures network traffic other than our own. */
export function watchTraffic({ datagrams }: TrafficMonitorComponents): TrafficMonitor {
  const own = createOwnTrafficCounter()
  let last: { readonly at: Timestamp; readonly all: number; readonly own: number } | null = null
  let before: number | null = null
  return {
    read(at) {
      const all = networkBytes()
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

/** Payload bytes since boot, excluding loopback. */
function networkBytes(): number | null {
  const text = readKernelFile('/proc/net/dev')
  if (text === null) return null
  const devices = [...text.matchAll(/^ *([^:\s]+): *(.*)$/gm)].map(([, name = '', counts = '']) => ({
    name,
    counts: counts.split(/ +/).map(Number),
  }))
  // Bridges and tunnels would count the bytes of a physical device twice. A container has no physical device.
  const real = devices.filter(({ name }) => readKernelFile(`/sys/class/net/${name}/device/uevent`) !== null)
  return (real.length > 0 ? real : devices.filter(({ name }) => name !== 'lo')).reduce(
    (sum, { counts: [received = 0, packets = 0, , , , , , , sent = 0, sentPackets = 0] }) =>
      sum + received + sent - (packets + sentPackets) * HEADER_BYTES,
    0,
  )
}
