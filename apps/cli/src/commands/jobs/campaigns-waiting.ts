import type { Command } from 'commander'
import { printResult } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'

/** @internal */
export function createWaitingCommand(): Command {
  return createClientCommand('waiting')
    .description('print the number of tasks that wait for a CPU, for a cron job or an autoscaler')
    .action(async (options: ClientOptions) => {
      const client = createClient(options)
      const [campaigns, { totals }] = await Promise.all([client.campaigns(), client.volunteers({ limit: 0 })])
      const unfinished = campaigns
        .filter(({ state, held }) => state === 'running' && !held)
        .reduce((sum, { tasks, accepted, undecided }) => sum + tasks - accepted - undecided, 0)
      const { cpus, busyCpus } = totals
      const waiting = Math.max(0, unfinished - busyCpus)
      printResult(options, { waiting, unfinished, cpus, busyCpus }, String(waiting))
    })
}
