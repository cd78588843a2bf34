import type { Milliseconds } from '@askee/core'
import { MIN_PROCESS_BYTES } from '@askee/sandbox'
import type { Manifest } from './manifest.ts'

/** Room that is reserved for a result whose maximum size is only a ceiling. Bytes. */
const TYPICAL_OUTPUT_BYTES = 256 * 1024

/** What a consent must allow for a node to take the campaign's tasks. Under ceilings any consent that can run a task does. */
export function requiredLimits({ resources, ceilings }: Manifest): {
  readonly memoryBytes: number
  readonly durationMs: Milliseconds
} {
  if (!ceilings) return { memoryBytes: resources.memoryBytes, durationMs: resources.wallTime }
  return { memoryBytes: Math.min(resources.memoryBytes, MIN_PROCESS_BYTES), durationMs: 1 }
}

/** Bytes that a worker reserves for each result in advance. A larger result must find room when it is complete. */
export function reservedOutputBytes({ resources, ceilings }: Manifest): number {
  return ceilings ? Math.min(resources.outputBytes, TYPICAL_OUTPUT_BYTES) : resources.outputBytes
}
