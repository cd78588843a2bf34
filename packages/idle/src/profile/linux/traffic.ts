import type { InterfaceCounters } from '../load/sensors.ts'
import { readKernelFile } from './files.ts'

/** The counters of all interfaces except loopback. */
export function readInterfaces(): InterfaceCounters[] | null {
  const text = readKernelFile('/proc/net/dev')
  if (text === null) return null
  return [...text.matchAll(/^ *(?!lo:)([^:\s]+): *(.*)$/gm)].map(([, name, counts = '']) => {
    const [received = 0, packets = 0, , , , , , , sent = 0, sentPackets = 0] = counts.split(/ +/).map(Number)
    const isPhysical = readKernelFile(`/sys/class/net/${name}/device/uevent`) !== null
    return { isPhysical, bytes: received + sent, packets: packets + sentPackets }
  })
}
