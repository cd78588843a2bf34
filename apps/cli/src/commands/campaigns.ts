import { sep } from 'node:path'
import { type CampaignScheduleView, type CampaignSummaryView, hasAgentFeature } from '@askee/client'
import { formatDuration } from '@askee/core/text'
import { HOUR, MINUTE, SECOND } from '@askee/core/units'
import { formatLostWork } from '@askee/jobs'
import { Command } from 'commander'
import { usageError } from '../exit.ts'
import { formatCount } from '../terminal/count.ts'
import { extractAgentOptions, printNpxHint, withNpxPrefix } from '../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../terminal/output.ts'
import { alignRight, formatTable } from '../terminal/table.ts'
import { formatTaskFailure } from '../terminal/traps.ts'
import { PRIORITY_HELP, parsePriority } from './campaign-options.ts'
import { type ClientOptions, createClient, createClientCommand } from './client.ts'
import { printCampaign } from './results.ts'
import { formatHold, formatVolunteerCounts, shortId } from './waiting.ts'

const CAMPAIGNS_ARGUMENT = ['<campaign...>', 'their ids, or prefixes of them'] as const

export function createCampaignsCommand(): Command {
  const hold = createClientCommand('hold')
    .description('start no more tasks of a campaign until it is released; begun tasks finish')
    .argument(...CAMPAIGNS_ARGUMENT)
    .action((ids: string[], options: ClientOptions) => schedule(ids, { held: true }, options))
  const release = createClientCommand('release')
    .description('let a held campaign continue')
    .argument(...CAMPAIGNS_ARGUMENT)
    .action((ids: string[], options: ClientOptions) => schedule(ids, { held: false }, options))
  const prioritize = createClientCommand('priority')
    .description('change the priority of a campaign')
    .argument('<campaign>', 'its id, or a prefix of it')
    .argument('<number>', PRIORITY_HELP, parsePriority)
    .action((id: string, priority: number, options: ClientOptions) => schedule([id], { priority }, options))
  return new Command('campaigns')
    .description('show the queue of your campaigns (default), or hold, release, prioritize or cancel one')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(hold)
    .addCommand(release)
    .addCommand(prioritize)
    .addCommand(cancelCommand())
}

function listCommand(): Command {
  return createClientCommand('list')
    .description('list the running campaigns by priority, then the held and the ended ones')
    .action(async (options: ClientOptions) => {
      const campaigns = await createClient(options).campaigns()
      if (options.json === true) return printJson(campaigns)
      printToStdout(campaigns.length === 0 ? 'no campaigns yet' : formatCampaignTable(campaigns))
      for (const { id, held, volunteers, failure, lost } of campaigns.filter(
        ({ state }) => state === 'running',
      )) {
        if (held) printNpxHint(formatHold(id))
        else if (volunteers.ready === 0)
          printNote(`${shortId(id)} waits: ${formatVolunteerCounts(volunteers)}`)
        if (failure !== undefined)
          printNote(`${shortId(id)} has a failed task: ${formatTaskFailure(failure)}`)
        for (const line of formatLostWork(lost)) printNote(`${shortId(id)}: ${line}`)
      }
    })
}

async function schedule(
  ids: readonly string[],
  change: CampaignScheduleView,
  options: ClientOptions,
): Promise<void> {
  const client = createClient(options)
  if (!hasAgentFeature(await client.status(undefined, 0), 'queue'))
    throw usageError('the agent runs an older version without a queue. Restart it: askee agent')
  const changed: CampaignSummaryView[] = []
  for (const given of ids) {
    const campaign = await client.scheduleCampaign(given, change)
    const { id, held, priority = 0 } = campaign
    if (options.json === true) changed.push(campaign)
    else if (change.held) printToStdout(withNpxPrefix(formatHold(id)))
    else printToStdout(`${shortId(id)} is ${held ? 'held' : 'running'}, with priority ${priority}`)
  }
  if (options.json === true) printJson(changed)
}

function cancelCommand(): Command {
  return createClientCommand('cancel')
    .description('end a campaign now: volunteers stop, accepted results stay')
    .argument('<campaign>', 'its id, or a prefix of it')
    .option('--reason <text>', 'kept with the campaign on this machine, never sent', 'no longer wanted')
    .action(async (id: string, options: ClientOptions & { reason: string }) => {
      const client = createClient(options)
      const view = await client.cancelled(id, options.reason)
      if (options.json === true) return printCampaign(client, view)
      const accepted = view.tasks.filter(({ state }) => state === 'accepted').length
      const kept =
        accepted === 0
          ? ''
          : `; ${accepted} accepted: ${withNpxPrefix(`askee results ${shortId(view.id)}${extractAgentOptions(process.argv)}`)}`
      printToStdout(
        `cancelled (campaign ${view.id}), ${view.tasks.length - accepted} of ${formatCount(view.tasks.length, 'task')} without a result${kept}`,
      )
    })
}

/** Formats the queue. Campaigns of equal rank keep their order. */
export function formatCampaignTable(campaigns: readonly CampaignSummaryView[]): string {
  const queued = campaigns
    .filter(({ state }) => state === 'running')
    .sort((a, b) => Number(!b.held) - Number(!a.held) || (b.priority ?? 0) - (a.priority ?? 0))
  const rows = [...queued, ...campaigns.filter(({ state }) => state !== 'running')].map((campaign) => {
    const { id, accepted, tasks, undecided, priority = 0, timeLeftMs, job, purpose, cancelled } = campaign
    return [
      shortId(id),
      formatState(campaign),
      `${accepted} of ${tasks}`,
      String(undecided),
      timeLeftMs === undefined ? '' : formatEstimate(timeLeftMs),
      String(priority),
      job?.program ?? '',
      shortenPath(job?.outputDir ?? ''),
      `${job?.name ?? purpose}${cancelled === null ? '' : ` (cancelled: ${cancelled})`}`,
    ].map(escapeTerminalText)
  })
  const numbers = ['accepted', 'undecided', 'time left', 'priority'].map(alignRight)
  return formatTable(['campaign', 'state', ...numbers, 'program', 'output', 'name'], rows)
}

function formatState({ state, held, accepted }: CampaignSummaryView): string {
  if (held) return 'held'
  // A campaign that ended without any result is not shown as finished.
  return state === 'finished' && accepted === 0 ? 'undecided' : state
}

/** Formats a duration with no more precision than an estimate has. */
function formatEstimate(duration: number): string {
  const unit = [HOUR, MINUTE].find((length) => duration >= 3 * length) ?? 10 * SECOND
  return formatDuration(Math.max(1, Math.round(duration / unit)) * unit)
}

/** Returns a path below the current folder as a relative one. */
function shortenPath(path: string): string {
  const prefix = `${process.cwd()}${sep}`
  return path.startsWith(prefix) ? path.slice(prefix.length) : path
}
