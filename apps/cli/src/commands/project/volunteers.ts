import {
  describeFaultyHosts,
  MAX_VOLUNTEER_PAGE,
  VOLUNTEER_SORTS,
  VOLUNTEER_STATES,
  type VolunteerPageView,
  type VolunteerQuery,
  type VolunteerState,
  type VolunteerTotalsView,
  type VolunteerView,
} from '@askee/client'
import { HOUR } from '@askee/core/units'
import { Command, Option } from 'commander'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { formatTransfer } from '../../terminal/transfers.ts'
import { formatExpiries } from '../agent/expiries.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { createIntegerParser } from '../options.ts'
import { formatVolunteerWarnings } from '../trust/volunteer-warnings.ts'
import { createAdmissionCommands } from './volunteers-admit.ts'
import { describeStanding } from './volunteers-standing.ts'

type Options = ClientOptions &
  Pick<VolunteerQuery, 'state' | 'sort'> & { readonly offset: number; readonly limit: number }

const MEANINGS: Readonly<Record<VolunteerState, string>> = {
  working: 'has tasks, or transfers their data',
  'in-use': 'its owner is using it, so its tasks are frozen',
  paused: 'paused or in use',
  'no-task': 'has agreed, but there is no task for it',
  backoff: 'waits briefly after losing a task',
  'consent-ending': 'its consent ends before a task could',
  'low-disk': 'its consent allows too little disk',
  'low-reputation': 'below the reputation that the job asks for',
  'no-claims': 'lacks the software claims that the job asks for',
  excluded: 'gets no work, because of a wrong result or an alarm',
  stopped: 'has stopped itself, because its disk was copied or reset',
  waiting: 'waits for you: askee volunteers approve VOLUNTEER',
  'not-admitted': 'no invitation or fleet certificate admits it',
  removed: 'gets nothing until you unblock it or invite it again',
  blocked: 'gets nothing until: askee volunteers unblock VOLUNTEER',
  'clock-differs':
    "its clock differed from this computer's at its last request: check the date and time on both",
  'suspects-project': "reports that it has stopped, because another computer may be using this project's key",
  'no-offer': 'connected, but has not offered to work on a running job',
  'consent-ended': 'its owner has revoked its consent, or has not renewed it',
  offline: 'not connected',
}

export function createVolunteersCommand(): Command {
  const count = createIntegerParser(0, MAX_VOLUNTEER_PAGE)
  const list = createClientCommand('list')
    .description('list the volunteers: who works, who is idle and why, CPUs and hours given')
    .argument('[search]', "a part of a volunteer's id, name or label")
    .addOption(new Option('--state <state>', 'list only volunteers in this state').choices(VOLUNTEER_STATES))
    .addOption(new Option('--sort <order>', 'order of the list').choices(VOLUNTEER_SORTS).default('hours'))
    .option('--limit <count>', 'list at most this many', count, 20)
    .option('--offset <count>', 'skip this many', count, 0)
    .action(async (search: string | undefined, options: Options) => {
      const { state, sort, offset, limit } = options
      const client = createClient(options)
      const page = await client.volunteers({ search, state, sort, offset, limit })
      const { volunteerWarnings, expiries } = await client.status(undefined, 0)
      const warnings = formatVolunteerWarnings(volunteerWarnings).map((line) => makeCommandsPasteable(line))
      const ofProject = expiries.filter(({ kind }) =>
        ['volunteer-consents', 'invitation', 'invitation-file'].includes(kind),
      )
      printResult(options, { ...page, volunteerWarnings, expiries: ofProject }, () =>
        [formatVolunteers(page, offset), ...warnings, ...formatExpiries(ofProject)].join('\n'),
      )
    })
  const command = new Command('volunteers')
    .description('list your volunteers, and decide who may take part')
    .addCommand(list, { isDefault: true })
  for (const subcommand of createAdmissionCommands()) command.addCommand(subcommand)
  return command
}

/** Formats the totals and the page that begins at `offset`. */
function formatVolunteers({ totals, matches, volunteers }: VolunteerPageView, offset: number): string {
  if (totals.volunteers === 0)
    return makeCommandsPasteable(
      'nobody has agreed to help yet. Volunteers appear here as soon as they do; to find some: askee invite create',
    )
  const summary = makeCommandsPasteable(formatTotals(totals))
  if (matches === 0) return `${summary}\n\nno volunteer matches`
  if (volunteers.length === 0) return offset === 0 ? summary : `${summary}\n\nthe list ends at ${matches}`
  const notes = volunteers.map(describeMachine)
  const hasNotes = notes.some((note) => note !== '')
  const table = formatTable(
    [
      'computer',
      'state',
      alignRight('busy'),
      alignRight('CPUs'),
      alignRight('hours'),
      'last seen',
      ...(hasNotes ? ['notes'] : []),
    ],
    volunteers.map(({ node, state, busyCpus, cpus, taskTimeMs, lastSeen }, i) => [
      ...[node, state, String(busyCpus), cpus > 0 ? String(cpus) : '-'],
      ...[formatHours(taskTimeMs), formatUtcMinute(lastSeen)],
      ...(hasNotes ? notes.slice(i, i + 1) : []),
    ]),
  )
  const end = offset + volunteers.length
  const next = end < matches ? `; for the next page, add --offset ${end}` : ''
  const position = volunteers.length < matches ? `\n${offset + 1} to ${end} of ${matches}${next}` : ''
  const standings = volunteers.flatMap(({ node, standing, faultyHosts, disputed }) =>
    standing.status === 'admitted'
      ? []
      : `\n\n${node}: ${faultyHosts ? escapeTerminalText(describeFaultyHosts(faultyHosts)) : describeStanding(standing, disputed)}`,
  )
  const transfers = volunteers
    .flatMap(({ node, transfers = [] }) =>
      transfers.map(
        (one) => `\n${one.direction === 'upload' ? 'to' : 'from'} ${node}: ${formatTransfer(one)}`,
      ),
    )
    .join('')
  return `${summary}\n\n${table}${position}${transfers && `\n${transfers}`}${standings.join('')}`
}

/** The volunteer's own name comes last and in quotation marks, so that it cannot pass for the researcher's marks. */
function describeMachine(volunteer: VolunteerView): string {
  const { label, own, approved, name, siteNodes, nearExpiry, consentEnds } = volunteer
  const site = siteNodes !== undefined && `site with ${formatCount(siteNodes, 'node')}`
  const marks = [
    label,
    site,
    own && 'own',
    approved && 'approved',
    nearExpiry && consentEnds !== null && `consent until ${formatUtcMinute(consentEnds)}`,
    name && `calls itself ${JSON.stringify(name)}`,
  ]
  return escapeTerminalText(marks.filter(Boolean).join(', '))
}

function formatTotals({ volunteers, states, cpus, busyCpus, taskTimeMs }: VolunteerTotalsView): string {
  const present = VOLUNTEER_STATES.filter((state) => states[state] !== undefined)
  // A volunteer states its CPUs only when it offers to work on a job.
  const load =
    cpus + taskTimeMs === 0
      ? 'no work given yet'
      : `${busyCpus} of ${formatCount(cpus, 'CPU')} busy, ${formatHours(taskTimeMs)} hours given`
  const width = Math.max(...present.map((state) => state.length))
  return [
    `${formatCount(volunteers, 'volunteer')}, ${load}`,
    ...present.map(
      (state) => `${String(states[state]).padStart(8)}  ${state.padEnd(width)}  ${MEANINGS[state]}`,
    ),
  ].join('\n')
}

function formatHours(milliseconds: number): string {
  return (milliseconds / HOUR).toFixed(2)
}
