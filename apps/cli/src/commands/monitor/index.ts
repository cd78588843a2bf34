import type { ScoreWeights } from '@askee/behavior/monitor'
import type { BehaviorView } from '@askee/client'
import { Command, InvalidArgumentError } from 'commander'
import { printResult } from '../../terminal/output.ts'
import { formatTable } from '../../terminal/table.ts'
import { formatUtcMinute } from '../../terminal/time.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import type { TelemetryWatchOptions } from './poll.ts'
import { createAttachCommand, createDetachCommand, createSourcesCommand } from './sentinel.ts'

export function monitorCommand(): Command {
  return new Command('monitor')
    .description('report odd behavior of your web sites and of the computers that you work with')
    .addCommand(createMonitorWatchCommand())
    .addCommand(createAttachCommand())
    .addCommand(createSourcesCommand())
    .addCommand(createDetachCommand())
    .addCommand(createPartnersCommand())
    .addCommand(createDismissAlarmCommand())
}

function createMonitorWatchCommand(): Command {
  return new Command('watch')
    .description(
      'read a folder of telemetry as it grows, and say which source behaves oddly, since when and why',
    )
    .argument(
      '<folder>',
      'folder with .json and .jsonl files; subfolders are read too (askee help operators/behavior)',
    )
    .option('--once', 'read what is new, report every source, and exit')
    .option('--state <file>', 'file for the baselines and read positions (default: a file for each folder)')
    .option(
      '--weights <list>',
      'three weights: event rate, mix of event types, and failures or new types (default: 40,30,30)',
      weights,
    )
    .option('--json', 'print one object; without --once, one line of JSON for each change')
    .action(async (folder: string, options: TelemetryWatchOptions) => {
      const { watchTelemetryFolder } = await import('./poll.ts')
      await watchTelemetryFolder(folder, options)
    })
}

function weights(text: string): ScoreWeights {
  const [rate = 0, mixture = 0, failures = 0, ...rest] = text.split(/[,/]/).map(Number)
  const areWeights = [rate, mixture, failures].every((one) => one >= 0 && one <= 100)
  if (rest.length > 0 || !areWeights || rate + mixture + failures === 0) {
    throw new InvalidArgumentError('expected three numbers from 0 to 100, such as 40,30,30')
  }
  return { rate, mixture, failures }
}

function createPartnersCommand(): Command {
  return createClientCommand('partners')
    .description('show whether your partner computers behave as usual, or somebody else may have their keys')
    .action(async (options: ClientOptions) => {
      const partners = await createClient(options).behavior()
      const none = 'this computer has worked with nobody yet'
      printResult(options, partners, partners.length === 0 ? none : formatPartnersTable)
    })
}

function createDismissAlarmCommand(): Command {
  return createClientCommand('accept')
    .description(
      'dismiss a false alarm about a computer, after you checked with its owner over another channel',
    )
    .argument('<computer>', 'its id, or a part of it that is unique among the suspects')
    .action(async (node: string, options: ClientOptions) => {
      const partners = await createClient(options).acceptBehavior(node)
      printResult(
        options,
        partners,
        'the alarm is dismissed; the computer gets work unless its results were wrong',
      )
    })
}

function formatPartnersTable(partners: readonly BehaviorView[]): string {
  const rows = partners.map((one) => [
    one.peer,
    one.since === null ? '' : formatUtcMinute(one.since),
    behaviorText(one),
  ])
  return formatTable(['computer', 'known since', 'behavior'], rows)
}

function behaviorText({ phase, alarm, odd, tier }: BehaviorView): string {
  if (alarm === null) {
    if (tier === 3) return 'DEMOTED: its messages or its telemetry stayed very odd'
    const own = phase === 'active' ? 'its own' : 'being learned, for a day'
    return odd === null ? own : `${own}; unusual messages since ${formatUtcMinute(odd.since)}`
  }
  const since = `since ${formatUtcMinute(alarm.at)}`
  return alarm.cause === 'copy'
    ? `TWO machines act as this computer ${since}: its files were copied, or restored from an older copy`
    : `somebody ELSE has its keys ${since}, or it lost its files`
}
