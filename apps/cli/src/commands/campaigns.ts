import type { CampaignSummaryView } from '@askee/client'
import { Command } from 'commander'
import { formatCount } from '../terminal/count.ts'
import { extractAgentOptions, withNpxPrefix } from '../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { formatTaskFailure } from '../terminal/traps.ts'
import { type ClientOptions, createClient, createClientCommand } from './client.ts'
import { printCampaign } from './results.ts'
import { formatVolunteerCounts, shortId } from './waiting.ts'

export function createCampaignsCommand(): Command {
  return new Command('campaigns')
    .description('list the campaigns of this node (default), or cancel one')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(cancelCommand())
}

function listCommand(): Command {
  return createClientCommand('list')
    .description('list the campaigns of this agent, newest first')
    .action(async (options: ClientOptions) => {
      const campaigns = await createClient(options).campaigns()
      if (options.json === true) return printJson(campaigns)
      printToStdout(campaigns.length === 0 ? 'no campaigns yet' : formatCampaignTable(campaigns))
      for (const { id, volunteers, failure } of campaigns.filter(({ state }) => state === 'running')) {
        if (volunteers.ready === 0) printNote(`${shortId(id)} waits: ${formatVolunteerCounts(volunteers)}`)
        if (failure !== undefined)
          printNote(`${shortId(id)} has a failed task: ${formatTaskFailure(failure)}`)
      }
    })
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

export function formatCampaignTable(campaigns: readonly CampaignSummaryView[]): string {
  const rows = campaigns.map((c) => [
    shortId(c.id),
    // A campaign that ended without any result is not shown as finished.
    c.state === 'finished' && c.accepted === 0 ? 'undecided' : c.state,
    `${c.accepted} of ${c.tasks}`,
    String(c.undecided),
    escapeTerminalText(c.cancelled === null ? c.purpose : `${c.purpose} (cancelled: ${c.cancelled})`),
  ])
  return formatTable(['campaign', 'state', 'accepted', 'undecided', 'purpose'], rows)
}
