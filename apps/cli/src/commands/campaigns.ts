import type { CampaignSummaryView } from '@askee/client'
import { Command } from 'commander'
import { formatCount } from '../terminal/count.ts'
import { extractAgentOptions, withNpxPrefix } from '../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'
import { formatTaskFailure } from '../terminal/traps.ts'
import { type AgentClientOptions, addAgentClientOptions } from './consent/options.ts'
import { createClientFromOptions } from './options.ts'
import { printCampaign } from './results.ts'
import { formatVolunteerCounts, shortId } from './waiting.ts'

export function createCampaignsCommand(): Command {
  return new Command('campaigns')
    .description('list the campaigns of this node (default), or cancel one')
    .addCommand(listCommand(), { isDefault: true })
    .addCommand(cancelCommand())
}

function listCommand(): Command {
  return addAgentClientOptions(new Command('list'))
    .description('list the campaigns of this agent, newest first')
    .action(async (options: AgentClientOptions) => {
      const campaigns = await createClientFromOptions(options).campaigns()
      if (options.json === true) printJson(campaigns)
      else printToStdout(campaigns.length === 0 ? 'no campaigns yet' : formatCampaignTable(campaigns))
      for (const line of options.json === true ? [] : formatWaitingCampaigns(campaigns)) printNote(line)
    })
}

function cancelCommand(): Command {
  return addAgentClientOptions(new Command('cancel'))
    .description('end a campaign now: volunteers stop, accepted results stay')
    .argument('<campaign>', 'its id, or a prefix of it')
    .option('--reason <text>', 'kept with the campaign on this machine, never sent', 'no longer wanted')
    .action(async (id: string, options: AgentClientOptions & { reason: string }) => {
      const client = createClientFromOptions(options)
      const view = await client.cancelled(id, options.reason)
      if (options.json === true) {
        await printCampaign(client, view)
        return
      }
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

/** Formats a note for each running campaign that has no available volunteer, or whose tasks volunteers failed to run. */
export function formatWaitingCampaigns(campaigns: readonly CampaignSummaryView[]): string[] {
  return campaigns
    .filter(({ state }) => state === 'running')
    .flatMap(({ id, volunteers, failure }) => [
      ...(volunteers.ready === 0 ? [`${shortId(id)} waits: ${formatVolunteerCounts(volunteers)}`] : []),
      ...(failure === undefined ? [] : [`${shortId(id)} has a failed task: ${formatTaskFailure(failure)}`]),
    ])
}

export function formatCampaignTable(campaigns: readonly CampaignSummaryView[]): string {
  const columns = ['campaign', 'state', 'accepted', 'undecided', 'purpose'].map((title) => ({
    title,
    align: 'left' as const,
  }))
  const rows = campaigns.map((c) => [
    shortId(c.id),
    // A campaign that ended without any result is not shown as finished.
    c.state === 'finished' && c.accepted === 0 ? 'undecided' : c.state,
    `${c.accepted} of ${c.tasks}`,
    String(c.undecided),
    escapeTerminalText(c.cancelled === null ? c.purpose : `${c.purpose} (cancelled: ${c.cancelled})`),
  ])
  return formatTable(columns, rows)
}
