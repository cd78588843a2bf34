import { Command } from 'commander'
import { dismissAlarmCommand, partnersCommand } from './partners.ts'
import { monitorWatchCommand } from './watch.ts'

export function monitorCommand(): Command {
  return new Command('monitor')
    .description('report odd behavior of your web sites and of the nodes that you work with')
    .addCommand(monitorWatchCommand())
    .addCommand(partnersCommand())
    .addCommand(dismissAlarmCommand())
}
