import type { StateReasonView, WorkStateView } from '@askee/client'
import { Command } from 'commander'
import { formatCount } from '../terminal/count.ts'
import { makeCommandsPasteable } from '../terminal/hints.ts'
import { escapeTerminalText, printJson, printToStdout } from '../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { createClientFromOptions } from './options.ts'

export function createWhyCommand(): Command {
  return addAgentClientOptions(new Command('why'))
    .description('say whether this computer works now, for whom, and why or why not')
    .action(async (options: AgentClientOptions) => {
      const state = await createClientFromOptions(options).state()
      if (options.json === true) printJson(state)
      else printToStdout(makeCommandsPasteable(formatWorkState(state).join('\n')))
    })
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
  'rules/metered': 'The network is metered.',
  'rules/processor-busy': 'Other programs use the processor.',
  'rules/network-busy': 'Other programs use the network.',
  'rules/memory-full': 'Other programs need the memory.',
  'rules/away': 'You are away.',
  'rules/beside-you': 'Your rules allow a little work beside you.',
  'safety/log-held': 'The data on its disk is older than other nodes remember.',
  'work/running': 'Somebody you help has work for it.',
  'work/none': 'Nobody you help has work for it now.',
  'work/uncovered':
    'Somebody you help has work, but it needs more than you allow, or is for another purpose.',
  'work/reputation': 'Your consent requires more reputation than the requester has on this computer.',
  'work/requester-isolated':
    'Somebody you help was proven to have signed false statements, and gets no work.',
  'work/requester-away': 'Nobody you help can be reached now.',
}

/** The remedy that is suggested for each reason code. */
const REMEDIES: Readonly<Record<string, string>> = {
  'consent/none': 'Open an invitation with: askee join LINK',
  'consent/expired':
    'To go on helping, open a new invitation from the same requester. See who that was with: askee consent list',
  'work/reputation': 'To drop that minimum, open the invitation again: askee join LINK',
  'work/requester-isolated': 'See who with: askee trust',
  'consent/suspended': 'Resume one with: askee consent resume ID. See them with: askee consent list',
  'stop/paranoid': 'End that with: askee keys paranoid leave',
  'person/paused': 'Continue with: askee resume',
  'person/finishing': 'Continue with: askee resume',
  'person/finished': 'Continue with: askee resume',
  'person/run-anyway': 'End that with: askee resume',
  'rules/hours': 'See the hours with: askee rules show',
  'rules/user-active': 'Run anyway with: askee resume --for 30m',
  'rules/input-unknown': 'Allow work anyway with the rule: here: quiet',
  'safety/log-held': 'Look at: askee audit verify',
  'work/uncovered': 'To allow more, open the invitation again: askee join LINK',
}

/** Explains in sentences whether this machine is working, since and until when, why, and which tasks are running. */
export function formatWorkState({ state, since, until, next, running, reasons }: WorkStateView): string[] {
  return [
    `${STATES[state]} Since ${formatLocalTime(since)}${until === null ? '' : `, until ${formatLocalTime(until)}`}.`,
    ...reasons.map(reasonLine),
    ...(state === 'waiting' && next !== null
      ? [`It may continue at ${formatLocalTime(next)}, if nothing else comes up.`]
      : []),
    ...(running.length === 0
      ? []
      : [`${formatCount(running.length, 'task')} ${running.length === 1 ? 'runs' : 'run'} now:`]),
    ...running.map(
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
}

function reasonLine({ code, until, measured, threshold }: StateReasonView): string {
  const unit = UNITS[code] ?? ''
  const numbers =
    measured === null
      ? ''
      : code === 'rules/user-active'
        ? ` Last touched ${measured} min ago; it waits for ${threshold} min.`
        : code === 'work/reputation'
          ? ` It has ${measured} of 1; you require ${threshold}.`
          : ` Measured ${measured}${unit}${threshold === null ? '' : `, the limit is ${threshold}${unit}`}.`
  const end = until === null || code === 'person/paused' ? '' : ` Until ${formatLocalTime(until)}.`
  const help = REMEDIES[code] === undefined ? '' : ` ${REMEDIES[code]}`
  return `${REASONS[code] ?? `${escapeTerminalText(code)}.`}${numbers}${end}${help}`
}

/** Formats a time in the local time zone, such as `2026-01-05 22:00`. */
export function formatLocalTime(at: number): string {
  return new Date(at).toLocaleString('sv-SE').slice(0, 16)
}
