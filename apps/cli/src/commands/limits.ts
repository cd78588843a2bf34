import type { Milliseconds } from '@askee/core'
import { parseDuration } from '@askee/core/text'
import { DEFAULT_LIMIT_OPTIONS, MAX_FUEL, MAX_MEMORY_MB, MAX_OUTPUT_KB, MAX_TASK_TIME } from '@askee/jobs'
import { InvalidArgumentError, Option } from 'commander'
import { createIntegerParser } from './options.ts'

export { type LimitOptions, toExecutionLimits } from '@askee/jobs'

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
      .argParser(parseTaskTime)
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
      `the maximum, ${MAX_OUTPUT_KB}; ${DEFAULT_LIMIT_OPTIONS.outputKb} with --assurance adaptive`,
    ),
    limit('--wall-seconds <seconds>', 'the same as --time, in seconds', seconds, 'see --time'),
    new Option(
      '--deep-stack',
      'allow a call stack eight times as deep; older computers do not accept such tasks',
    ),
  ]
}

export function parseTaskTime(text: string): Milliseconds {
  const time = parseDuration(text)
  if (time >= 1000 && time <= MAX_TASK_TIME) return time
  throw new InvalidArgumentError(
    'expected a time with its unit, from 1s to 48h, such as 45s, 90m, 2h or 1h30m',
  )
}

function fuelAmount(text: string): number {
  const fuel = /^\d+(\.\d+)?(e\+?\d+)?$/i.test(text) ? Number(text) : Number.NaN
  if (Number.isInteger(fuel) && fuel >= 1 && fuel <= MAX_FUEL) return fuel
  throw new InvalidArgumentError('expected a whole number from 1 to 9e18, such as 5000000 or 1e13')
}
