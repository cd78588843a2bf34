import { GIB, MIB } from '@askee/core/units'

/** A task's share of memory is never smaller. This limits the number of processors on offer. */
const MIN_TASK_BYTES = 256 * MIB
const MAX_TASK_BYTES = 1536 * MIB
/** Phones end pages that use between 500 and 1,000 MB. */
const MOBILE_BYTES = 512 * MIB

/** Instrumenting and compiling a module takes several times its size in memory. */
export const MEMORY_PER_MODULE_BYTE = 8
/** The visitor is asked before the download of a program or of data above this size. */
export const LARGE_DOWNLOAD_BYTES = 50_000_000

export interface Device {
  readonly memoryBytes: number
  readonly processors: number
  readonly isMobile: boolean
}

/** The memory for all tasks together. It is only a quarter, because saving a checkpoint copies a task's memory. */
function memoryBudget({ memoryBytes, isMobile }: Device): number {
  return Math.max(MIN_TASK_BYTES, Math.min(memoryBytes / 4, isMobile ? MOBILE_BYTES : 4 * GIB))
}

export function maxProcessors(device: Device): number {
  return Math.min(device.processors, Math.floor(memoryBudget(device) / MIN_TASK_BYTES))
}

export function taskMemoryBytes(device: Device, processors: number): number {
  return Math.min(MAX_TASK_BYTES, Math.floor(memoryBudget(device) / processors))
}
