import { Command } from 'commander'
import { appointCommand, dismissCommand } from './appoint.ts'
import { keyCommand } from './key.ts'
import {
  backupCommand,
  drillCommand,
  forgetCommand,
  keepForCommand,
  statusCommand,
  useCommand,
} from './places.ts'
import { restoreCommand } from './restore.ts'
import { standbyCommand } from './standby.ts'

/** `askee recovery`: backup, restore and failover. */
export function recoveryCommand(): Command {
  const recovery = new Command('recovery').description(
    'back up everything that this agent has, and restore it after a disk is lost',
  )
  for (const command of [
    useCommand(),
    forgetCommand(),
    keepForCommand(),
    keyCommand(),
    statusCommand(),
    backupCommand(),
    drillCommand(),
    restoreCommand(),
    appointCommand(),
    dismissCommand(),
    standbyCommand(),
  ]) {
    recovery.addCommand(command)
  }
  return recovery
}
