import type { ScoreWeights } from '@askee/behavior/monitor'
import { Command, InvalidArgumentError } from 'commander'
import type { TelemetryWatchOptions } from './poll.ts'

export function createMonitorWatchCommand(): Command {
  return new Command('watch')
    .description(
      'read a folder of telemetry as it grows, and say which source behaves oddly, since when and why',
    )
    .argument(
      '<folder>',
      'folder with .json and .jsonl files; subfolders are read too (docs/operators/behavior.md)',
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
