import type { Fuel, Milliseconds } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'

export const MAX_MEMORY_MB = 4096
export const MAX_OUTPUT_KB = 1_048_576
/** The default output limit while volunteers run versions of Askee that accept no higher one. */
export const DEFAULT_OUTPUT_KB = 16_384
export const MAX_FUEL = 9e18
export const MAX_TASK_TIME: Milliseconds = 172_800_000
/** Default fuel per millisecond of the time limit. A fast machine uses a twentieth of it, so the time limit is hit first. */
const FUEL_PER_MS = 1_000_000_000n

/** The default task limits of `askee submit` and `askee simulate`. */
export const DEFAULT_LIMIT_OPTIONS = {
  fuel: 10_000_000_000,
  memoryMb: 256,
  outputKb: 1024,
  wallSeconds: 600,
} as const

/** The limits of one task as the user gives them. */
export interface LimitOptions {
  readonly fuel?: number | undefined
  readonly memoryMb?: number | undefined
  readonly outputKb?: number | undefined
  readonly time?: Milliseconds | undefined
  readonly wallSeconds?: number | undefined
  readonly deepStack?: boolean
}

/** Memory and CPU time of one task. */
export interface MemoryAndTimeLimits {
  readonly memoryBytes: number
  readonly timeMs: Milliseconds
}

/** Returns the memory and time limits that the options set explicitly. Omitted ones are undefined. */
export function readExplicitLimits({ memoryMb, time, wallSeconds }: LimitOptions): {
  readonly [Name in keyof MemoryAndTimeLimits]: number | undefined
} {
  return { memoryBytes: memoryMb && memoryMb * MIB, timeMs: time ?? (wallSeconds && wallSeconds * 1000) }
}

export const DEFAULT_MEMORY_AND_TIME: MemoryAndTimeLimits = {
  memoryBytes: DEFAULT_LIMIT_OPTIONS.memoryMb * MIB,
  timeMs: DEFAULT_LIMIT_OPTIONS.wallSeconds * 1000,
}

/** Builds a task's limits from the options, with `defaults` for the memory and time that they do not set. */
export function toExecutionLimits(
  options: LimitOptions,
  defaults = DEFAULT_MEMORY_AND_TIME,
): ExecutionLimits {
  const { memoryBytes = defaults.memoryBytes, timeMs = defaults.timeMs } = readExplicitLimits(options)
  return {
    fuel: BigInt(options.fuel ?? BigInt(timeMs) * FUEL_PER_MS) as Fuel,
    memoryBytes,
    outputBytes: (options.outputKb ?? DEFAULT_OUTPUT_KB) * 1024,
    wallTime: timeMs,
  }
}
