import { Command } from 'commander'
import { backupCommand, restoreCommand } from './backup.ts'
import { emergencyRotationCommand, rotateCommand } from './change.ts'
import { listCommand } from './list.ts'
import { paranoidCommand } from './paranoid.ts'
import { passphraseCommand } from './passphrase.ts'
import { certificateRequestCommand } from './request.ts'
import { ownerRootCommand } from './root/index.ts'

export function keysCommand(): Command {
  const keys = new Command('keys').description('show, change, void, back up and restore the keys of a node')
  for (const command of [
    listCommand(),
    rotateCommand(),
    emergencyRotationCommand(),
    paranoidCommand(),
    backupCommand(),
    restoreCommand(),
    passphraseCommand(),
    certificateRequestCommand(),
    ownerRootCommand(),
  ]) {
    keys.addCommand(command)
  }
  return keys
}
