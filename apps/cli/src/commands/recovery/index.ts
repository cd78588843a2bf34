import { Command } from 'commander'
import { appointStandbyCommand, dismissStandbyCommand } from './appoint.ts'
import { recoveryKeyCommand } from './key.ts'
import { recoveryRestoreCommand } from './restore.ts'
import { standbyCommand } from './standby.ts'
import {
  addTargetCommand,
  hostBackupsCommand,
  recoveryBackupCommand,
  recoveryStatusCommand,
  removeTargetCommand,
  restoreDrillCommand,
} from './targets.ts'

export function recoveryCommand(): Command {
  const recovery = new Command('recovery').description(
    'back up everything that this agent has, and restore it after a disk is lost',
  )
  for (const command of [
    addTargetCommand(),
    removeTargetCommand(),
    hostBackupsCommand(),
    recoveryKeyCommand(),
    recoveryStatusCommand(),
    recoveryBackupCommand(),
    restoreDrillCommand(),
    recoveryRestoreCommand(),
    appointStandbyCommand(),
    dismissStandbyCommand(),
    standbyCommand(),
  ]) {
    recovery.addCommand(command)
  }
  return recovery
}
