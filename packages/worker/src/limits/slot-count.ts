import { GIB } from '@askee/core/units'

/** What a machine gives to all tasks together. */
export interface SlotLimits {
  /** The number of tasks that fills the allowed CPU share, at one CPU each. */
  readonly slots: number
  readonly memoryBytes: number
}

/**
 * Returns the limits of a machine whose rules allow `percent` of its CPUs. Tasks get half of its memory. A fraction of a CPU gets
 * a slot too, and the CPU throttle then enforces the share.
 */
export function calculateSlotLimits(percent: number, processors: number, memoryBytes: number): SlotLimits {
  // Firmware and graphics reserve some memory: a laptop with 8 GiB reports about 7.6.
  const installed = Math.min(Math.ceil(memoryBytes / GIB) * GIB, 1.125 * memoryBytes)
  return { slots: Math.max(1, Math.ceil((percent * processors) / 100)), memoryBytes: installed / 2 }
}

/**
 * Returns how many tasks may run at once (GOV-8), at least one. If that is fewer than are running, the newest do not fit.
 * @param taskBytes the memory that each further task is expected to use
 * @param running the memory of each running task, oldest first
 */
export function countSlots(limits: SlotLimits, taskBytes: number, running: readonly number[] = []): number {
  let free = limits.memoryBytes
  for (let count = 0; count < limits.slots; count++) {
    free -= running[count] ?? taskBytes
    if (free < 0) return Math.max(1, count)
  }
  return limits.slots
}
