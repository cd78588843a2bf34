import { totalmem } from 'node:os'

const GIB = 1024 ** 3
/** Bytes budgeted for a task unless a consent allows more. */
const USUAL_TASK = GIB

/**
 * How many tasks run at once, so that they can take the share of all processors that the rules allow. Each keeps one busy. Half of the
 * memory is for everything else.
 * @param percent above 0
 * @param taskBytes the most memory that any consent allows each task
 */
export function slotsFor(
  percent: number,
  processors: number,
  memoryBytes: number,
  taskBytes = USUAL_TASK,
): number {
  const wanted = Math.ceil((percent / 100) * processors)
  // Firmware and graphics reserve some memory: a laptop with 8 GiB reports about 7.6.
  const installed = Math.ceil(memoryBytes / GIB) * GIB
  return Math.max(1, Math.min(wanted, Math.floor(installed / 2 / Math.max(USUAL_TASK, taskBytes))))
}

/** What this program and its tasks may have: a container or a service can be given less than the machine has. Bytes. */
export function usableMemory(): number {
  // 0 where nobody knows of a limit.
  return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
}
