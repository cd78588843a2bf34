import { Command } from 'commander'
import { appointStandbyCommand, dismissStandbyCommand } from './appoint.ts'
import { keyCommand } from './key.ts'
import { restoreCommand } from './restore.ts'
import { standbyCommand } from './standby.ts'
import {
  addTargetCommand,
  backupCommand,
  hostBackupsCommand,
  removeTargetCommand,
  restoreDrillCommand,
  statusCommand,
} from './targets.ts'

export function recoveryCommand(): Command {
  const recovery = new Command('recovery').description(
    'back up everything that this agent has, and restore it after a disk is lost',
  )
  for (const command of [
    addTargetCommand(),
    removeTargetCommand(),
    hostBackupsCommand(),
    keyCommand(),
    statusCommand(),
    backupCommand(),
    restoreDrillCommand(),
    restoreCommand(),
    appointStandbyCommand(),
    dismissStandbyCommand(),
    standbyCommand(),
  ]) {
    recovery.addCommand(command)
  }
  return recovery
}
