import type { ExecutionLimits } from '@askee/sandbox'
import type { PreparedTask } from '@askee/wasi'
import type { CampaignOptions } from '../options.ts'
import { DEFAULT_MEMORY_AND_TIME } from './limits.ts'
import { limitToDeclaredMemory } from './send.ts'

/**
 * Prepares a module for its memory limit, and lowers that limit to what the module declares. A manifest's baseline
 * must allow all the memory of a module that is no WASI program, so such a module keeps a large default only if it needs it.
 */
export async function prepareWithinLimits(
  prepare: (memoryBytes: number) => Promise<PreparedTask>,
  { limits, options }: { readonly limits: ExecutionLimits; readonly options: CampaignOptions },
): Promise<{ task: PreparedTask; limits: ExecutionLimits }> {
  const first = await prepare(limits.memoryBytes)
  const { memoryBytes } = DEFAULT_MEMORY_AND_TIME
  const mayLower = first.kind === 'task' && options.memoryMb === undefined && limits.memoryBytes > memoryBytes
  const task = mayLower ? await prepare(memoryBytes).catch(() => first) : first
  return { task, limits: limitToDeclaredMemory(task.admission, limits) }
}
