import { Command } from 'commander'
import { dismissAlarmCommand, partnersCommand } from './partners.ts'
import { watchCommand } from './watch.ts'

/** `askee monitor`: reports anomalies in website telemetry and in the behavior of partner nodes. */
export function monitorCommand(): Command {
  return new Command('monitor')
    .description('report odd behavior of your web sites and of the nodes that you work with')
    .addCommand(watchCommand())
    .addCommand(partnersCommand())
    .addCommand(dismissAlarmCommand())
}
