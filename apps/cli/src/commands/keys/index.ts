import { Command } from 'commander'
import { keysBackupCommand, keysRestoreCommand } from './backup.ts'
import { emergencyRotationCommand, keysRotateCommand } from './change.ts'
import { keysListCommand } from './list.ts'
import { paranoidCommand } from './paranoid.ts'
import { passphraseCommand } from './passphrase.ts'
import { certificateRequestCommand } from './request.ts'
import { ownerRootCommand } from './root/index.ts'

export function keysCommand(): Command {
  const keys = new Command('keys').description('show, change, void, back up and restore the keys of a node')
  for (const command of [
    keysListCommand(),
    keysRotateCommand(),
    emergencyRotationCommand(),
    paranoidCommand(),
    keysBackupCommand(),
    keysRestoreCommand(),
    passphraseCommand(),
    certificateRequestCommand(),
    ownerRootCommand(),
  ]) {
    keys.addCommand(command)
  }
  return keys
}
