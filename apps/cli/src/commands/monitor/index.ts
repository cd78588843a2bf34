import { Command } from 'commander'
import { createDismissAlarmCommand, createPartnersCommand } from './partners.ts'
import { createMonitorWatchCommand } from './watch.ts'

export function monitorCommand(): Command {
  return new Command('monitor')
    .description('report odd behavior of your web sites and of the nodes that you work with')
    .addCommand(createMonitorWatchCommand())
    .addCommand(createPartnersCommand())
    .addCommand(createDismissAlarmCommand())
}
