import type { CpuInfo } from 'node:os'
import type { LoadSensors } from './sensors.ts'

/** CPU time since boot, in any one unit. */
export interface CpuTicks {
  /** Total of all CPUs, including idle time. */
  readonly all: number
  readonly busy: number
  /** CPU time of the measured process and its descendants, including those that have exited. */
  readonly own: number
}

/** Adds the times of all CPUs, in milliseconds. Windows includes `irq` in `sys`, and macOS has none. */
export function sumCpuTimes(cpus: readonly Pick<CpuInfo, 'times'>[]): Omit<CpuTicks, 'own'> {
  const busy = cpus.reduce((sum, { times }) => sum + times.user + times.nice + times.sys, 0)
  return { busy, all: cpus.reduce((sum, { times }) => sum + times.idle, busy) }
}

/** Returns a whole percentage from 0 to 100, or null unless both numbers are known and `total` is positive. */
export function toPercent(part: number, total: number): number | null {
  return total > 0 && !Number.isNaN(part) ? Math.round(100 * Math.min(1, Math.max(0, part / total))) : null
}

/** Percentage of all CPUs that other programs used between two readings; null if too little time passed. */
export function otherProgramsCpuPercent(before: CpuTicks, after: CpuTicks): number | null {
  return toPercent(after.busy - before.busy - (after.own - before.own), after.all - before.all)
}

/** Returns a sensor that compares each reading with the previous one. */
export function createCpuSensor<T>(
  read: () => T | null,
  compare: (before: T, after: T) => number | null,
): LoadSensors['processor'] {
  let last: T | null = null
  return () => {
    const before = last
    last = read()
    if (last === null) return null
    return (before === null ? null : compare(before, last)) ?? 'pending'
  }
}
