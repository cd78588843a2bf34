import { Command } from 'commander'
import { createKeysBackupCommand, createKeysRestoreCommand } from './backup.ts'
import { createEmergencyRotationCommand, createKeysRotateCommand } from './change.ts'
import { createKeysListCommand } from './list.ts'
import { createParanoidCommand } from './paranoid.ts'
import { createPassphraseCommand } from './passphrase.ts'
import { createCertificateRequestCommand } from './request.ts'
import { ownerRootCommand } from './root/index.ts'

export function keysCommand(): Command {
  const keys = new Command('keys').description('show, change, void, back up and restore the keys of a node')
  for (const command of [
    createKeysListCommand(),
    createKeysRotateCommand(),
    createEmergencyRotationCommand(),
    createParanoidCommand(),
    createKeysBackupCommand(),
    createKeysRestoreCommand(),
    createPassphraseCommand(),
    createCertificateRequestCommand(),
    ownerRootCommand(),
  ]) {
    keys.addCommand(command)
  }
  return keys
}
