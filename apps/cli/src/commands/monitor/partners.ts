import type { AlarmView, BehaviorView } from '@askee/client'
import type { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printResult } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { formatAlarms } from '../alarms/format.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

export function createPartnersCommand(): Command {
  return createClientCommand('partners')
    .description('show whether your partner computers behave as usual, or somebody else may have their keys')
    .action(async (options: ClientOptions) => {
      const client = createClient(options)
      const partners = await client.behavior()
      if (partners.length === 0)
        return printResult(options, partners, 'this computer has worked with nobody yet')
      printResult(options, partners, formatPartners(partners, await client.alarms()))
    })
}

export function createDismissAlarmCommand(): Command {
  return createClientCommand('accept')
    .description('trust a suspected computer again, also after you have confirmed its alarm')
    .argument('<computer>', 'its id, or a part of it that is unique among the suspects')
    .action(async (node: string, options: ClientOptions) => {
      const partners = await createClient(options).acceptBehavior(node)
      printResult(
        options,
        partners,
        'the alarm is dismissed; the computer gets work unless it is blocked or its results were wrong',
      )
    })
}

function formatPartners(partners: readonly BehaviorView[], alarms: readonly AlarmView[]): string {
  const peers = new Set(partners.map(({ peer }) => peer))
  const rows = partners.map((one) => [
    one.peer,
    escapeTerminalText(one.name ?? ''),
    one.since === null ? '' : formatUtcMinute(one.since),
    describeBehavior(one),
  ])
  const steps = formatAlarms(alarms.filter(({ node }) => peers.has(node))).map((line) =>
    makeCommandsPasteable(line),
  )
  return [formatTable(['computer', 'name', 'known since', 'behavior'], rows), ...steps].join('\n')
}

function describeBehavior({ phase, alarm, odd, tier }: BehaviorView): string {
  if (alarm === null) {
    if (tier === 3) return 'DEMOTED: its messages or its telemetry stayed very odd'
    const own = phase === 'active' ? 'its own' : 'being learned, for a day'
    return odd === null ? own : `${own}; unusual messages since ${formatUtcMinute(odd.since)}`
  }
  const since = `since ${formatUtcMinute(alarm.at)}`
  return alarm.cause === 'copy'
    ? `TWO computers have used its identity ${since}: its files were copied`
    : `somebody ELSE has its keys ${since}, or it lost its files`
}
