import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'

/** The memory that volunteers allow a task. A guarded module's manifest may state less, for older nodes. */
export function allowedMemoryBytes(module: Uint8Array, statedBytes: number): number {
  return Math.max(statedBytes, readMemoryGuardLimit(module) ?? 0)
}
