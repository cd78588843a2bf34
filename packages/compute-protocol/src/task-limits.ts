import type { Milliseconds } from '@askee/core'
import { MIN_PROCESS_BYTES } from '@askee/sandbox'
import type { Manifest } from './manifest.ts'
import { BASELINE_MAX_OUTPUT_BYTES } from './names.ts'

/** The line that a lease's initial time allows for, in bytes per ms (1 Mbit/s). */
export const SLOWEST_BYTES_PER_MS = 125

/** In a campaign with ceilings, a worker reserves this many bytes for each result instead of the maximum output size. */
const TYPICAL_OUTPUT_BYTES = 256 * 1024

/**
 * Returns the memory and time that a consent must allow for the campaign. For a campaign with ceilings, these are only the
 * minimum that any task needs to start.
 */
export function getRequiredConsentLimits({ resources, ceilings }: Manifest): {
  readonly memoryBytes: number
  readonly durationMs: Milliseconds
} {
  if (!ceilings) return { memoryBytes: resources.memoryBytes, durationMs: resources.wallTime }
  return { memoryBytes: Math.min(resources.memoryBytes, MIN_PROCESS_BYTES), durationMs: 1 }
}

/** Bytes that a worker reserves for each result in advance. A larger result gets its space when it is complete. */
export function reservedOutputBytes({ resources, ceilings }: Manifest): number {
  return Math.min(resources.outputBytes, ceilings ? TYPICAL_OUTPUT_BYTES : BASELINE_MAX_OUTPUT_BYTES)
}
