import { totalmem } from 'node:os'
import { GIB } from '@askee/core/units'

/** The memory assumed for each task when slots are counted. If a consent allows a task more, that larger amount is used. */
const DEFAULT_TASK_BYTES = GIB

/**
 * The number of concurrent tasks that fills the allowed CPU share, at one CPU per task. The number is capped so that all tasks
 * together use at most half of the machine's memory.
 * @param percent the allowed share of all CPUs, above 0
 * @param taskBytes the most memory that any consent allows each task
 */
export function calculateSlotCount(
  percent: number,
  processors: number,
  memoryBytes: number,
  taskBytes = DEFAULT_TASK_BYTES,
): number {
  const wanted = Math.ceil((percent / 100) * processors)
  // Firmware and graphics reserve some memory: a laptop with 8 GiB reports about 7.6.
  const installed = Math.ceil(memoryBytes / GIB) * GIB
  return Math.max(1, Math.min(wanted, Math.floor(installed / 2 / Math.max(DEFAULT_TASK_BYTES, taskBytes))))
}

/** The bytes of memory available to the agent and its tasks. A container or service may be limited to less than the machine has. */
export function usableMemoryBytes(): number {
  // `constrainedMemory` returns 0 if no limit is known.
  return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
}
