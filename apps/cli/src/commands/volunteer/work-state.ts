import type { PauseRequest, StateReasonView, WorkStateView } from '@askee/client'
import { DAY } from '@askee/core/units'
import { type Command, InvalidArgumentError, Option } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, type JsonOption, printResult } from '../../terminal/output.ts'
import { formatLocalTime } from '../../terminal/time.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { formatDamageNotices } from '../data/damage.ts'
import { ADMISSION_REASONS } from './join-admission.ts'
import { TASK_REASONS } from './task-problems.ts'

export function createWhyCommand(): Command {
  return createClientCommand('why')
    .description('say whether this computer works now, for whom, and why or why not')
    .action(async (options: ClientOptions) => printWorkState(await createClient(options).state(), options))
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

const REASONS: Readonly<Record<string, string>> = {
  'consent/none': 'You have agreed to no work.',
  'consent/expired': 'Your consent has expired.',
  'consent/suspended': 'Your consents are suspended.',
  'stop/paranoid': 'It is in paranoid mode.',
  'stop/restart': 'It restarts as soon as the running tasks have ended.',
  'person/paused': 'You paused it.',
  'person/finishing': 'You asked it to take nothing new.',
  'person/finished': 'You asked it to take nothing new.',
  'safety/felt-late': 'Other programs are being delayed, so it takes less of the processor.',
  'safety/felt-memory': 'Other programs wait for memory, so it takes less of the processor.',
  'person/run-anyway': 'You said: run anyway.',
  'safety/hot': 'The processor is too hot.',
  'rules/looking': 'It is checking whether somebody is using this computer.',
  'rules/hours': 'It is outside its working hours.',
  'rules/user-active': 'You are using it.',
  'rules/touched': 'You have just used it.',
  'rules/input-unknown': 'It cannot tell whether you are using it.',
  'rules/only-while-here': 'Your rules allow work only while you are here.',
  'rules/program': 'A program is running that blocks work under your rules.',
  'rules/battery-low': 'The battery is low.',
  'rules/traffic-cap': 'This month’s traffic has reached your cap.',
  'rules/metered': 'The network is metered.',
  'rules/processor-busy': 'Other programs use the processor.',
  'rules/network-busy': 'Other programs use the network.',
  'rules/memory-full': 'Other programs need the memory.',
  'rules/away': 'You are away.',
  'rules/beside-you': 'Your rules allow a little work beside you.',
  'safety/log-held': 'The data on its disk is older than other nodes remember.',
  'safety/data-damaged': 'A file with your limits is damaged.',
  'work/running': 'Somebody you help has work for it.',
  'work/transferring': 'Data of a task is on its way.',
  'work/asking': 'It is asking those you help for work. See what comes of it with: askee why',
  'work/none': 'Nobody you help has work for it now.',
  'work/uncovered':
    'Somebody you help has work, but it needs more than you allow, or is for another purpose.',
  'work/reputation': 'Your consent requires more reputation than the requester has on this computer.',
  'work/requester-isolated':
    'Somebody you help was proven to have signed false statements, and gets no work.',
  'work/requester-away': 'Nobody you help can be reached now.',
  'work/limited-relay': 'No direct connection to a project was possible, and its relay carries no tasks.',
  ...ADMISSION_REASONS,
  ...TASK_REASONS,
}

/** The remedy that is suggested for each reason code. */
const REMEDIES: Readonly<Record<string, string>> = {
  'consent/none': 'Open an invitation with: askee join LINK',
  'consent/expired':
    'To go on helping: askee consent renew ID. With no renewal left, open a new invitation. If the date is wrong, correct the clock instead. See the ids with: askee consent list',
  'work/reputation': 'To drop that minimum, open the invitation again: askee join LINK',
  'work/requester-away':
    'It keeps trying. If a project has moved, open a new invitation from it: askee join LINK',
  'work/limited-relay':
    'Ask the project for an invitation through an Askee relay. See the cause with: askee status',
  'work/requester-isolated': 'See who with: askee trust',
  'consent/suspended': 'Resume one with: askee consent resume ID. See them with: askee consent list',
  'stop/paranoid': 'End that with: askee keys paranoid leave',
  'person/paused': 'Continue with: askee resume',
  'person/finishing': 'Continue with: askee resume',
  'person/finished': 'Continue with: askee resume',
  'person/run-anyway': 'End that with: askee resume',
  'rules/traffic-cap': 'See the cap with: askee rules show',
  'rules/hours': 'See the hours with: askee rules show',
  'rules/user-active': 'Run anyway with: askee resume --for 30m',
  'rules/input-unknown': 'Allow work anyway with the rule: here: quiet',
  'safety/log-held': 'Look at: askee audit verify',
  'work/uncovered': 'To allow more, open the invitation again: askee join LINK',
}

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
        `  for ${name === null ? `node ${requester}` : `"${escapeTerminalText(name)}"`}: "${escapeTerminalText(purpose)}", since ${formatLocalTime(since)}`,
    ),
  ]
}

/** For each reason code, the unit in which the reason's measured value and threshold are printed. */
const UNITS: Readonly<Record<string, string>> = {
  'safety/hot': ' °C',
  'safety/felt-late': ' ms',
  'safety/felt-memory': ' % of the time',
  'rules/user-active': ' min',
  'rules/battery-low': ' %',
  'rules/processor-busy': ' %',
  'rules/network-busy': ' Mbit/s',
  'rules/memory-full': ' %',
  'rules/traffic-cap': ' GB',
}

function formatMeasurement({ code, measured, threshold }: StateReasonView): string {
  if (measured === null) return ''
  if (code === 'rules/user-active') return ` Last touched ${measured} min ago; it waits for ${threshold} min.`
  if (code === 'work/reputation') return ` It has ${measured} of 1; you require ${threshold}.`
  const unit = UNITS[code] ?? ''
  return ` Measured ${measured}${unit}${threshold === null ? '' : `, the limit is ${threshold}${unit}`}.`
}

function reasonLine(reason: StateReasonView): string {
  const { code, until, project } = reason
  const name = project ? `"${escapeTerminalText(project)}": ` : ''
  const lead = code.startsWith('admission/') ? 'The exclusion ends at' : 'Until'
  const end = until === null || code === 'person/paused' ? '' : ` ${lead} ${formatLocalTime(until)}.`
  const help = REMEDIES[code] === undefined ? '' : ` ${REMEDIES[code]}`
  return `${name}${REASONS[code] ?? `${escapeTerminalText(code)}.`}${formatMeasurement(reason)}${end}${help}`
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
    .option('--for <time>', 'run anyway for this long, a day at most: 30m, 2h', parsePauseDuration)
    .action(async (options: ClientOptions & { for?: number }) => {
      const client = createClient(options)
      const { for: forMs } = options
      if (forMs !== undefined && forMs > DAY) throw usageError('--for: a day at most, such as 30m or 2h')
      const state = await (forMs === undefined ? client.resumeWork() : client.runAnyway({ forMs }))
      // The requesters have not answered yet, so it is unknown whether they have work.
      const reasons = state.reasons.map((one) =>
        one.code === 'work/none' ? { ...one, code: 'work/asking' } : one,
      )
      printWorkState(options.json === true ? state : { ...state, reasons }, options)
    })
}

export function createFinishTasksCommand(): Command {
  return createClientCommand('finish')
    .description('finish running tasks, and take no new ones until askee resume')
    .action(async (options: ClientOptions) => printWorkState(await createClient(options).finish(), options))
}
