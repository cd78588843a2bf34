/** Compares Askee's sensors with the library `systeminformation`, which reads the same values by other means. */
import type { Clock, Milliseconds, Timers } from '@askee/core'
import type { MachineActivitySignals } from './signals.ts'
import { createActivitySignalSampler } from './watch.ts'

const INTERVAL: Milliseconds = 1500

/**
 * The largest difference that counts as agreement is `absolute`, plus the `relative` share of the larger value. The library
 * includes Askee's own use, and counts only the default network interface.
 */
const TOLERANCES = {
  processor: { unit: '%', absolute: 15, relative: 0 },
  memory: { unit: '%', absolute: 15, relative: 0 },
  network: { unit: 'Mbit/s', absolute: 1, relative: 0.5 },
  battery: { unit: '%', absolute: 5, relative: 0 },
  temperature: { unit: '°C', absolute: 15, relative: 0 },
} as const

type Readings = Pick<MachineActivitySignals, keyof typeof TOLERANCES>

/** Reads both over the same period. Other processes of Askee should be idle. */
export async function readBesideReference(
  clock: Clock,
  timers: Timers,
): Promise<[own: Readings, reference: Readings]> {
  const info = await import('systeminformation')
  const sampler = createActivitySignalSampler({ clock, timers, datagrams: () => 0 })
  try {
    // These start programs, whose load must not fall into the period.
    const [memory, [power], heat] = await Promise.all([
      info.mem(),
      info.battery(),
      info.cpuTemperature(),
      info.networkStats(),
    ])
    const readLoad = () => Promise.all([sampler.read([]), info.currentLoad()])
    // Rates need three readings.
    for (const _ of [1, 2]) await readLoad().then(() => timers.sleep(INTERVAL))
    const [own, load] = await readLoad()
    const [{ rx_sec: received = null, tx_sec: sent = null } = {}] = await info.networkStats()
    const reference: Readings = {
      processor: load.currentLoad,
      memory: 100 * (1 - memory.available / memory.total),
      network: received === null || sent === null ? null : (8 * (received + sent)) / 1e6,
      battery: power === undefined || power.acConnected ? 'mains' : power.percent,
      temperature: heat.max ?? heat.main,
    }
    return [own, reference]
  } finally {
    sampler.close()
  }
}

/** Describes each sensor with both values. `agrees` is null if one of them is unknown. */
export function compareSensors(
  own: Readings,
  reference: Readings,
  platform: NodeJS.Platform = process.platform,
): { text: string; agrees: boolean | null }[] {
  // On macOS, Askee counts only wired and compressed memory, and the library adds that of programs.
  const isComparable = (name: keyof Readings): boolean => name !== 'memory' || platform !== 'darwin'
  return (Object.keys(TOLERANCES) as (keyof Readings)[]).filter(isComparable).map((name) => {
    const { unit, absolute, relative } = TOLERANCES[name]
    const [a, b] = [own[name], reference[name]]
    const format = (value: typeof a): string =>
      typeof value === 'number' ? `${Math.round(value)} ${unit}` : (value ?? 'unknown')
    const text = `${name} ${format(a)} and ${format(b)}`
    if (a === null || b === null) return { text, agrees: null }
    if (a === 'mains' || b === 'mains') return { text, agrees: a === b }
    return { text, agrees: Math.abs(a - b) <= absolute + relative * Math.max(a, b) }
  })
}
