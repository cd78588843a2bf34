import type { ScoreWeights } from '@askee/behavior/monitor'
import { Command, InvalidArgumentError } from 'commander'
import { createDismissAlarmCommand, createPartnersCommand } from './partners.ts'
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
    .description("read a web server's logs as they grow, and report password guessing and other odd behavior")
    .argument(
      '<folder>',
      'folder with access logs or JSON events, such as /var/log/nginx; subfolders are read too (askee help operators/web-logs)',
    )
    .option('--once', 'report on everything read so far, and exit')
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
