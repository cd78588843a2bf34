import type { PauseRequest, WorkStateView } from '@askee/client'
import { Command, InvalidArgumentError, Option } from 'commander'
import { usageError } from '../exit.ts'
import { makeCommandsPasteable } from '../terminal/hints.ts'
import { printJson, printToStdout } from '../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { createClientFromOptions } from './options.ts'
import { formatWorkState } from './why.ts'

const DAY_MS = 86_400_000

const UNITS: Readonly<Record<string, number>> = {
  s: 1000,
  min: 60_000,
  m: 60_000,
  h: 3_600_000,
  d: DAY_MS,
}

/** Parses a duration such as `90s`, `15min`, `1h` or `2d` into milliseconds. */
export function parsePauseDuration(text: string): number {
  const [, number = '', unit = ''] = /^(\d{1,6}(?:\.\d+)?)\s*(s|min|m|h|d)$/.exec(text.trim()) ?? []
  const length = Math.round(Number(number) * (UNITS[unit] ?? 0))
  if (length < 1000 || length > 31 * DAY_MS) {
    throw new InvalidArgumentError('expected a time like 15min, 1h or 2d, 31 days at most')
  }
  return length
}

export function createPauseCommand(): Command {
  return addAgentClientOptions(new Command('pause'))
    .description('stop all work, for a time or until askee resume; consents stay valid')
    .option('--for <time>', 'how long: 15min, 1h, 2d', parsePauseDuration)
    .addOption(new Option('--until <time>', 'tomorrow: until six in the morning').choices(['tomorrow']))
    .action(async (options: AgentClientOptions & { for?: number; until?: 'tomorrow' }) => {
      if (options.for !== undefined && options.until !== undefined) {
        throw usageError('give --for or --until, not both')
      }
      const request: PauseRequest =
        options.for === undefined ? { until: options.until ?? 'resumed' } : { forMs: options.for }
      show(await createClientFromOptions(options).pause(request), options)
    })
}

/** `askee resume`: ends a pause. With `--for`, it overrides the rules for that time. */
export function createResumeCommand(): Command {
  return addAgentClientOptions(new Command('resume'))
    .description('work again after a pause, or after askee finish; with --for, even when the rules say no')
    .option('--for <time>', 'run anyway for this long, a day at most: 30m, 2h', parsePauseDuration)
    .action(async (options: AgentClientOptions & { for?: number }) => {
      const client = createClientFromOptions(options)
      const { for: forMs } = options
      if (forMs !== undefined && forMs > DAY_MS) throw usageError('--for: a day at most, such as 30m or 2h')
      show(await (forMs === undefined ? client.resumeWork() : client.runAnyway({ forMs })), options)
    })
}

export function createFinishTasksCommand(): Command {
  return addAgentClientOptions(new Command('finish'))
    .description('finish running tasks, and take no new ones until askee resume')
    .action(async (options: AgentClientOptions) =>
      show(await createClientFromOptions(options).finish(), options),
    )
}

function show(state: WorkStateView, { json }: AgentClientOptions): void {
  if (json === true) printJson(state)
  else printToStdout(makeCommandsPasteable(formatWorkState(state).join('\n')))
}
