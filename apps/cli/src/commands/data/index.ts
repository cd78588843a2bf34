import { Command } from 'commander'
import { acceptRestoredCommand } from './accept-restored.ts'

/** `askee data`: maintenance of a data directory while its agent is stopped. */
export function dataCommand(): Command {
  return new Command('data')
    .description('work on a data directory while no agent runs on it')
    .addCommand(acceptRestoredCommand())
}
