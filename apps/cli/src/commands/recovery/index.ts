import { Command } from 'commander'
import { createAppointStandbyCommand, createDismissStandbyCommand } from './appoint.ts'
import { createRecoveryKeyCommand } from './key.ts'
import { createRecoveryRestoreCommand } from './restore.ts'
import { createStandbyCommand } from './standby.ts'
import {
  createAddTargetCommand,
  createHostBackupsCommand,
  createRecoveryBackupCommand,
  createRecoveryStatusCommand,
  createRemoveTargetCommand,
  createRestoreDrillCommand,
} from './targets.ts'

export function recoveryCommand(): Command {
  const recovery = new Command('recovery').description(
    'back up everything that this agent has, and restore it after a disk is lost',
  )
  for (const command of [
    createAddTargetCommand(),
    createRemoveTargetCommand(),
    createHostBackupsCommand(),
    createRecoveryKeyCommand(),
    createRecoveryStatusCommand(),
    createRecoveryBackupCommand(),
    createRestoreDrillCommand(),
    createRecoveryRestoreCommand(),
    createAppointStandbyCommand(),
    createDismissStandbyCommand(),
    createStandbyCommand(),
  ]) {
    recovery.addCommand(command)
  }
  return recovery
}
