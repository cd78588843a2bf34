import { readKernelFile } from './files.ts'

/**
 * Percentage of the last ten seconds in which some process stalled on memory; null without kernel support. CPU pressure is not used,
 * because our own low-priority tasks would dominate it.
 */
export function readMemoryPressure(): number | null {
  const average = /^some avg10=([\d.]+)/.exec(readKernelFile('/proc/pressure/memory') ?? '')?.[1]
  return average === undefined ? null : Number(average)
}
