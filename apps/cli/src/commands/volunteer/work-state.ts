import type { PauseRequest, StateReasonView, WorkStateView } from '@askee/client'
import { formatLocalTime } from '@askee/core/text'
import { DAY } from '@askee/core/units'
import { explainMeasurement } from '@askee/dashboard/english'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, type JsonOption, printResult } from '../../terminal/output.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { explainWithAlarms } from '../alarms/why.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { formatDamageNotices } from '../data/damage.ts'
import { formatReason } from './reasons.ts'

export function createWhyCommand(): Command {
  return createClientCommand('why')
    .description('say whether this computer works now, for whom, and why or why not')
    .action(async (options: ClientOptions) =>
      explainWithAlarms(createClient(options), options, formatWorkState),
    )
}

function printWorkState(state: WorkStateView, options: JsonOption): void {
  printResult(options, state, () => makeCommandsPasteable(formatWorkState(state).join('\n')))
}

const STATES: Readonly<Record<WorkStateView['state'], string>> = {
  working: 'This computer is working.',
  waiting: 'This computer waits.',
  paused: 'This computer does no work.',
  finishing: 'This computer finishes what it began, and takes nothing new.',
  unused: 'Nobody may use this computer.',
}

/** Stands for `work/none` just after a resume, when the projects have not answered yet. */
const ASKING = 'work/asking'

/** Matches the reasons whose end moves with each further input or measurement. */
const RENEWED_REASON = /^(rules\/(user-active|touched)$|safety\/felt-)/

/** Explains in sentences whether this machine is working, since and until when, why, and which tasks are running. */
export function formatWorkState({
  state,
  since,
  until,
  next,
  running,
  reasons,
  transfers = [],
  damage,
}: WorkStateView): string[] {
  let headline = STATES[state]
  if (reasons[0]?.code === 'work/transferring') headline = 'This computer is transferring data.'
  else if (state === 'paused' && transfers.length > 0) headline = 'This computer is paused.'
  return [
    `${headline} Since ${formatLocalTime(since)}${until === null ? '' : `, until ${formatLocalTime(until)}`}.`,
    ...reasons.flatMap((reason) => [reasonLine(reason), ...errorLines(reason)]),
    ...formatDamageNotices(damage),
    ...transfers.map((transfer) => `  ${formatTransfer(transfer)}`),
    ...(state === 'waiting' && next !== null
      ? [`It may continue at ${formatLocalTime(next)}, if nothing else comes up.`]
      : []),
    // A task has no end time until its data has arrived.
    ...taskLines(
      running.filter(({ ends }) => ends !== null),
      ['task runs', 'tasks run'],
      'now',
    ),
    ...taskLines(
      running.filter(({ ends }) => ends === null),
      ['task is', 'tasks are'],
      'being downloaded or prepared',
    ),
  ]
}

/** The reasons that `askee status` repeats: a pause, and why tasks fail. */
export function formatWorkObstacles({ reasons }: WorkStateView): string[] {
  return reasons.filter(({ code }) => code === 'person/paused' || code.startsWith('task/')).map(reasonLine)
}

function taskLines(
  tasks: WorkStateView['running'],
  forms: [one: string, many: string],
  activity: string,
): string[] {
  if (tasks.length === 0) return []
  return [
    `${formatCount(tasks.length, ...forms)} ${activity}:`,
    ...tasks.map(
      ({ requester, name, purpose, since }) =>
        `  for ${name === null ? `project ${requester}` : `"${escapeTerminalText(name)}"`}: "${escapeTerminalText(purpose)}", since ${formatLocalTime(since)}`,
    ),
  ]
}

function reasonLine(reason: StateReasonView): string {
  const { code, until, project, error } = reason
  if (code === ASKING) return 'It is asking your projects for work. See what comes of it with: askee why'
  const name = project ? `"${project}": ` : ''
  const cause = code === 'task/unknown' ? (error?.code ?? '') : ''
  let lead = code.startsWith('admission/') ? 'The exclusion ends at' : 'Until'
  if (RENEWED_REASON.test(code)) lead = 'At least until'
  const end = until === null || code === 'person/paused' ? '' : `${lead} ${formatLocalTime(until)}.`
  return escapeTerminalText(name + formatReason(code, cause, explainMeasurement(reason), end))
}

function errorLines({ code, since, error }: StateReasonView): string[] {
  if (error === undefined) return []
  const text = escapeTerminalText(error.message ? `${error.code}: ${error.message}` : error.code)
  return [code.startsWith('task/') ? `  First at ${formatLocalTime(since)}: ${text}` : `  ${text}`]
}

const UNIT_MS: Readonly<Record<string, number>> = { s: 1000, min: 60_000, m: 60_000, h: 3_600_000, d: DAY }

/** Parses a duration such as `90s`, `15min`, `1h` or `2d` into milliseconds. */
export function parsePauseDuration(text: string): number {
  const [, number = '', unit = ''] = /^(\d{1,6}(?:\.\d+)?)\s*(s|min|m|h|d)$/.exec(text.trim()) ?? []
  const length = Math.round(Number(number) * (UNIT_MS[unit] ?? 0))
  if (length < 1000 || length > 31 * DAY) {
    throw new InvalidArgumentError('expected a time like 15min, 1h or 2d, 31 days at most')
  }
  return length
}

export function createPauseCommand(): Command {
  return createClientCommand('pause')
    .description('stop all work, for a time or until askee resume; consents stay valid')
    .option('--for <time>', 'how long: 15min, 1h, 2d', parsePauseDuration)
    .addOption(new Option('--until <time>', 'tomorrow: until six in the morning').choices(['tomorrow']))
    .action(async (options: ClientOptions & { for?: number; until?: 'tomorrow' }) => {
      if (options.for !== undefined && options.until !== undefined) {
        throw usageError('give --for or --until, not both')
      }
      const request: PauseRequest =
        options.for === undefined ? { until: options.until ?? 'resumed' } : { forMs: options.for }
      printWorkState(await createClient(options).pause(request), options)
    })
}

export function createResumeCommand(): Command {
  return createClientCommand('resume')
    .description('work again after a pause, or after askee finish; with --for, even when the rules say no')
    .option('--for <time>', 'work now for this long, a day at most: 30m, 2h', parsePauseDuration)
    .action(async (options: ClientOptions & { for?: number }) => {
      const client = createClient(options)
      const { for: forMs } = options
      if (forMs !== undefined && forMs > DAY) throw usageError('--for: a day at most, such as 30m or 2h')
      const state = await (forMs === undefined ? client.resumeWork() : client.runAnyway({ forMs }))
      // The requesters have not answered yet, so it is unknown whether they have work.
      const reasons = state.reasons.map((one) => (one.code === 'work/none' ? { ...one, code: ASKING } : one))
      printWorkState(options.json === true ? state : { ...state, reasons }, options)
    })
}

export function createFinishTasksCommand(): Command {
  return createClientCommand('finish')
    .description('finish running tasks, and take no new ones until askee resume')
    .action(async (options: ClientOptions) => printWorkState(await createClient(options).finish(), options))
}
