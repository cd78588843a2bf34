import type { CampaignSummaryView, ControlClient, StoryEventView, TaskStoryView } from '@askee/client'
import { selectJobs } from '@askee/client'
import { AskeeError } from '@askee/core'
import { formatDataSize, formatDuration, shortNodeId } from '@askee/core/text'
import { MINUTE, SECOND } from '@askee/core/units'
import { loadTaskNames } from '@askee/jobs'
import type { Command } from 'commander'
import { escapeTerminalText, printNote, printResult } from '../../terminal/output.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

const ROLES = {
  replica: 'assigned as a replica',
  backup: 'assigned in place of a late or absent computer',
  audit: 'assigned as an audit',
  probe: 'assigned as a test with a known result',
}
const TRANSFERS = {
  program: 'downloading the program',
  input: 'downloading the input',
  'shared-data': 'downloading the shared data',
  result: 'uploading the result',
  checkpoint: 'uploading a checkpoint',
}
const LOSSES = {
  time: 'lost: out of time',
  memory: 'lost: out of memory',
  failed: 'lost: the program could not run',
  limits: "lost: beyond the volunteer's limits",
  returned: 'handed back',
  consent: 'lost: the volunteer paused, left or was removed',
  connection: 'lost: the computer disconnected or restarted',
  withheld: 'lost: the result never arrived',
  excluded: 'discarded: the computer was caught with a wrong answer',
  other: 'lost',
}
const STEPS = {
  queued: 'waiting to start',
  computing: 'computing',
  audit: 'computing, to verify',
  frozen: 'frozen: the computer is in use or paused',
  unreachable: 'unreachable',
  answered: 'answered',
  credited: 'answer credited',
  rejected: 'answer rejected',
  cancelled: 'no longer needed',
  accused: 'caught with a wrong answer',
  checkpoint: 'stored a checkpoint',
  disputed: 'began to compare differing answers',
  'referee-requested': 'queued for the referee',
  refereed: 'the referee has its result',
  'referee-failed': 'the referee could not compute it',
  accepted: 'decided: result accepted',
  reopened: 'reopened: its result is in doubt',
  undecidable: 'decided: no result',
}

export function createStoryCommand(): Command {
  return createClientCommand('story')
    .description('show what happened to one task: who got it, what delayed it, and how it was decided')
    .argument('<job>', 'its name, its id, or a prefix of the id')
    .argument('<task>', 'its name or number, as askee results lists it')
    .action(printStory)
}

async function printStory(word: string, name: string, options: ClientOptions): Promise<void> {
  const client = createClient(options)
  const campaigns = selectJobs(await client.campaigns(), [word], 'running', printNote).flatMap(
    (job) => job.campaigns,
  )
  const { campaign, task } = await findTask(client, campaigns, name)
  const story = await client.taskStory(campaign, task)
  const hasEnded = campaigns.some(({ id, state }) => id === campaign && state !== 'running')
  const withoutEvents = hasEnded
    ? 'This job has no events of the task. The story of a reused result is in the job that computed it.'
    : 'The task has not been assigned yet.'
  printResult(options, { campaign, task, name, ...story }, formatStory(story) || withoutEvents)
}

async function findTask(
  client: ControlClient,
  campaigns: readonly CampaignSummaryView[],
  name: string,
): Promise<{ campaign: string; task: number }> {
  let example: string | undefined
  for (const campaign of campaigns) {
    for (const [task, one] of (await loadTaskNames(client, campaign)).names) {
      if (one === name) return { campaign: campaign.id, task }
      example ??= one
    }
  }
  throw new AskeeError('compute/unknown-task', `the job has no task ${name}. One is named ${example}`)
}

function formatStory({ events, names, gap }: TaskStoryView): string {
  const rows = events.map((event) =>
    [
      formatTime(event.at),
      event.node === null ? 'this computer' : `${shortNodeId(event.node)} ${names[event.node] ?? ''}`,
      formatLength(event),
      `${describe(event)}${'reason' in event && event.reason ? ` (${event.reason})` : ''}`,
    ].map(escapeTerminalText),
  )
  const lines = rows.length > 0 ? [formatTable(['time', 'computer', alignRight('for'), 'event'], rows)] : []
  if (gap?.cause === 'dropped')
    lines.push(`Events before ${formatTime(gap.until)} were dropped to save memory.`)
  else if (gap) lines.push(`The agent restarted at ${formatTime(gap.until)}. Earlier events are not kept.`)
  return lines.join('\n')
}

function describe(event: StoryEventView): string {
  if (event.type === 'assigned') return ROLES[event.role]
  if (event.type === 'lost') return LOSSES[event.cause]
  if (event.type !== 'transfer') return STEPS[event.type]
  return `${TRANSFERS[event.kind]}${event.bytes > 0 ? ` (${formatDataSize(event.bytes)})` : ''}`
}

function formatLength({ durationMs, isOngoing }: StoryEventView): string {
  if (durationMs === undefined) return ''
  const length = durationMs < MINUTE ? `${(durationMs / SECOND).toFixed(1)}s` : formatDuration(durationMs)
  return isOngoing ? `${length} so far` : length
}

function formatTime(at: number): string {
  return new Date(at).toLocaleString('sv-SE')
}
