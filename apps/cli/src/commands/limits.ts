import type { Fuel, Milliseconds } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { ExecutionLimits } from '@askee/sandbox'
import { InvalidArgumentError, Option } from 'commander'
import { parseDuration } from '../terminal/duration.ts'
import { createIntegerParser } from './options.ts'

export const MAX_MEMORY_MB = 4096
export const MAX_OUTPUT_KB = 1_048_576
/** The default limit on a task's output. Volunteers that run earlier versions of Askee accept no higher limit. */
const DEFAULT_OUTPUT_KB = 16_384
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

/** The limits of one task as the command line gives them. */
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

/**
 * Creates the command-line options for a task's limits.
 * @param defaults with `fixed`, the options have built-in default values. With `invitation`, omitted options stay undefined, so
 * that the command can take their values from the invitation
 */
export function createLimitOptions(defaults: 'fixed' | 'invitation' = 'fixed'): Option[] {
  const limit = (
    flags: string,
    description: string,
    parse: (text: string) => number,
    chosen: string,
  ): Option => {
    const option = new Option(flags, description).argParser(parse)
    const value = DEFAULT_LIMIT_OPTIONS[option.attributeName() as keyof typeof DEFAULT_LIMIT_OPTIONS]
    if (defaults === 'fixed') return option.default(value)
    option.description += ` (default: ${chosen})`
    return option
  }
  const seconds = createIntegerParser(1, MAX_TASK_TIME / 1000)
  return [
    new Option(
      '--time <time>',
      `CPU time allowed per task, such as 45s, 90m or 1h30m; ${defaults === 'fixed' ? 'lifts the default fuel and deadline' : 'by default what the invitation asks for'}`,
    )
      .argParser(taskTime)
      .conflicts('wallSeconds')
      .implies({ fuel: undefined, deadlineMinutes: undefined }),
    limit(
      '--fuel <units>',
      'work allowed per task, such as 1e13; a CPU second is 1e10 to 5e10',
      fuelAmount,
      'more than the time allows',
    ),
    limit(
      '--memory-mb <MiB>',
      'memory allowed per task; less if the module declares less',
      createIntegerParser(1, MAX_MEMORY_MB),
      'what the invitation asks for',
    ),
    limit(
      '--output-kb <KiB>',
      'output allowed per task',
      createIntegerParser(0, MAX_OUTPUT_KB),
      `${DEFAULT_OUTPUT_KB}; the maximum, ${MAX_OUTPUT_KB}, with shared files; ${DEFAULT_LIMIT_OPTIONS.outputKb} with --assurance adaptive`,
    ),
    limit('--wall-seconds <seconds>', 'the same as --time, in seconds', seconds, 'see --time'),
    new Option(
      '--deep-stack',
      'allow a call stack eight times as deep; older nodes do not accept such tasks',
    ),
  ]
}

function taskTime(text: string): Milliseconds {
  const time = parseDuration(text)
  if (time >= 1000 && time <= MAX_TASK_TIME) return time
  throw new InvalidArgumentError(
    'expected a time with its unit, from 1s to 48h, such as 45s, 90m, 2h or 1h30m',
  )
}

function fuelAmount(text: string): number {
  const fuel = /^\d+(\.\d+)?(e\+?\d+)?$/i.test(text) ? Number(text) : Number.NaN
  if (Number.isInteger(fuel) && fuel >= 1 && fuel <= 9e18) return fuel
  throw new InvalidArgumentError('expected a whole number from 1 to 9e18, such as 5000000 or 1e13')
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
