import type { Milliseconds } from '@askee/core'
import { MIN_PROCESS_BYTES } from '@askee/sandbox'
import type { Manifest } from './manifest.ts'
import { COMMON_OUTPUT_BYTES } from './names.ts'

/** Bytes reserved for a result whose maximum size is only a ceiling. */
const TYPICAL_OUTPUT_BYTES = 256 * 1024

/**
 * The limits that a consent must allow for the campaign's tasks. With ceilings, any consent that can run a task
 * qualifies.
 */
export function requiredLimits({ resources, ceilings }: Manifest): {
  readonly memoryBytes: number
  readonly durationMs: Milliseconds
} {
  if (!ceilings) return { memoryBytes: resources.memoryBytes, durationMs: resources.wallTime }
  return { memoryBytes: Math.min(resources.memoryBytes, MIN_PROCESS_BYTES), durationMs: 1 }
}

/**
 * Bytes that a worker reserves for each result in advance. Space for a larger result is allocated when it is complete.
 */
export function reservedOutputBytes({ resources, ceilings }: Manifest): number {
  return Math.min(resources.outputBytes, ceilings ? TYPICAL_OUTPUT_BYTES : COMMON_OUTPUT_BYTES)
}
