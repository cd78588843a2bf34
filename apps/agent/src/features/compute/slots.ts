import { freemem, totalmem } from 'node:os'
import { PRESSURE_THRESHOLDS } from '@askee/idle/governor'
import { readCgroupFileCache, readMemoryPressure } from '@askee/idle/profile'
import { calculateSlotLimits } from '@askee/worker'
import type { AgentInit } from '../../runtime/init.ts'

/** Memory is short if less than this share of it is available. */
const MIN_AVAILABLE_MEMORY_SHARE = 0.1

/**
 * The most CPUs that the tasks of one consent keep busy.
 * @param rulePercent the share of all CPUs that the rules allow
 * @param taskPercent the share of one CPU that the consent allows each task
 */
export function countAllowedProcessors(
  machine: { readonly processors: number; readonly slots: AgentInit['slots'] },
  rulePercent: number,
  taskPercent: number,
): number {
  const { processors } = machine
  const { slots } =
    machine.slots === 'by-rules' ? calculateSlotLimits(rulePercent, processors, 0) : { slots: machine.slots }
  return Math.ceil(Math.min(rulePercent * processors, taskPercent * Math.min(slots, processors))) / 100
}

/** The bytes of memory available to the agent and its tasks. A container or service may be limited to less than the machine has. */
export function usableMemoryBytes(): number {
  // `constrainedMemory` returns 0 if no limit is known.
  return Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY)
}

/** Whether the machine or the agent's cgroup has little available memory, or processes stall on memory. */
export function isMemoryShort(): boolean {
  // macOS keeps its memory full by design. There, only the volunteer's rule on memory ends idle runners.
  if (process.platform === 'darwin') return false
  const isStalling = (readMemoryPressure() ?? 0) >= PRESSURE_THRESHOLDS.memory
  return isStalling || freemem() < MIN_AVAILABLE_MEMORY_SHARE * totalmem() || isCgroupShort()
}

export function isCgroupShort(readFileCache: () => number | null = readCgroupFileCache): boolean {
  const limit = usableMemoryBytes()
  if (limit === totalmem()) return false
  // `availableMemory` counts cached files as used, and those fill any cgroup in time.
  const cached = readFileCache()
  return cached !== null && process.availableMemory() + cached < MIN_AVAILABLE_MEMORY_SHARE * limit
}
