import { Command } from 'commander'
import { createAcceptRestoredCommand } from './accept-restored.ts'

export function dataCommand(): Command {
  return new Command('data')
    .description('work on a data directory while no agent runs on it')
    .addCommand(createAcceptRestoredCommand())
}
