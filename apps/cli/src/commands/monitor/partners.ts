import type { BehaviorView } from '@askee/client'
import { Command } from 'commander'
import { printJson, printToStdout } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/utc-minute.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions } from '../options.ts'

export function createPartnersCommand(): Command {
  return addAgentClientOptions(new Command('partners'))
    .description('show whether your partner nodes behave as usual, or somebody else may have their keys')
    .action(async (options: AgentClientOptions) => {
      const partners = await createClientFromOptions(options).behavior()
      if (options.json === true) printJson(partners)
      else
        printToStdout(
          partners.length === 0 ? 'this node has worked with nobody yet' : formatPartnersTable(partners),
        )
    })
}

export function createDismissAlarmCommand(): Command {
  return addAgentClientOptions(new Command('accept'))
    .description('dismiss a false alarm about a node, after you checked with its owner over another channel')
    .argument('<node>', 'its id, or a part of it that is unique among the suspects')
    .action(async (node: string, options: AgentClientOptions) => {
      const partners = await createClientFromOptions(options).acceptBehavior(node)
      if (options.json === true) printJson(partners)
      else printToStdout('the alarm is dismissed; the node gets work unless its results were wrong')
    })
}

export function formatPartnersTable(partners: readonly BehaviorView[]): string {
  const columns = ['node', 'known since', 'behavior'].map((title) => ({ title, align: 'left' as const }))
  return formatTable(
    columns,
    partners.map((partner) => [
      partner.peer,
      partner.since === null ? '' : formatUtcMinute(partner.since),
      behaviorText(partner),
    ]),
  )
}

function behaviorText({ phase, alarm, odd }: BehaviorView): string {
  if (alarm === null) {
    const own = phase === 'active' ? 'its own' : 'being learned, for a day'
    return odd === null ? own : `${own}; unusual messages since ${formatUtcMinute(odd.since)}`
  }
  const since = `since ${formatUtcMinute(alarm.at)}`
  return alarm.cause === 'copy'
    ? `TWO machines act as this node ${since}: its files were copied, or restored from an older copy`
    : `somebody ELSE has its keys ${since}, or it lost its files`
}
