/** Durations in milliseconds and sizes in bytes. This entry point loads nothing else, so small bundles can import it. */
import type { Milliseconds } from './ids.ts'

export const SECOND: Milliseconds = 1000
export const MINUTE: Milliseconds = 60_000
export const HOUR: Milliseconds = 3_600_000
export const DAY: Milliseconds = 86_400_000

export const KIB = 1024
export const MIB = 1_048_576
export const GIB = 1_073_741_824

/** Checks how a module's times relate. Each list must ascend strictly, for the reason that is its key. */
export function assertAscendingTimes(orderings: Readonly<Record<string, readonly Milliseconds[]>>): void {
  for (const [reason, times] of Object.entries(orderings)) {
    if (times.some((time, i) => time >= (times[i + 1] ?? Number.POSITIVE_INFINITY)))
      throw new RangeError(`expected ascending times, so that ${reason}; got ${times.join(', ')}`)
  }
}
