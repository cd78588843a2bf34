import { realpath } from 'node:fs/promises'
import { errorCode, systemRandom, toFileError } from '@askee/core'
import { Command, Option } from 'commander'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { createUnreadableFileError } from '../files.ts'
import { defaultDataDirectory } from '../options.ts'
import { createInvalidBackupError, readBackup } from './backup.ts'

interface PassphraseOptions {
  data: string
  backup?: string
  passphraseFile: string
  newPassphraseFile: string
  json?: boolean
}

export function createPassphraseCommand(): Command {
  return new Command('passphrase')
    .description('change the passphrase of a data directory, whose agent must be stopped, or of a key backup')
    .requiredOption('--passphrase-file <path>', 'file of mode 600 whose first line is the current passphrase')
    .requiredOption('--new-passphrase-file <path>', 'the same for the new passphrase, in UTF-8 or UTF-16')
    .option('--data <directory>', 'folder of an agent, an authority or a fleet', defaultDataDirectory())
    .addOption(new Option('--backup <file>', 'a file written by askee keys backup').conflicts('data'))
    .option('--json', 'print one JSON value and nothing else on standard output')
    .action(async (options: PassphraseOptions) => {
      const { data, backup, newPassphraseFile } = options
      await changeKeyPassphrase(options)
      if (options.json === true) return printJson({ changed: backup ?? data })
      printToStdout(`the passphrase of ${backup ?? data} is now the one in ${newPassphraseFile}`)
      printNote('Copies made before now still open with the old passphrase.')
    })
}

export async function changeKeyPassphrase(options: PassphraseOptions): Promise<void> {
  if (options.backup !== undefined) return changeBackup(options.backup, options)
  const { changeDevicePassphrase } = await import('@askee/agent')
  await changeDevicePassphrase({ ...options, directory: options.data })
}

async function changeBackup(file: string, options: PassphraseOptions): Promise<void> {
  const { readSecretFile, unlockWithPassphraseFile } = await import('@askee/agent')
  const { changeBackupPassphrase } = await import('@askee/keys')
  const next = await readSecretFile(options.newPassphraseFile)
  const backup = await readBackup(file)
  // Replacing a symbolic link would leave the backup behind it under the old passphrase.
  const path = await realpath(file).catch((error: unknown) =>
    Promise.reject(createUnreadableFileError(file, error)),
  )
  await unlockWithPassphraseFile(
    options.passphraseFile,
    (passphrase) => changeBackupPassphrase({ path, backup, passphrase, next, random: systemRandom }),
    () => {},
  ).catch((error: unknown) => {
    throw errorCode(error) === 'keys/locked-file'
      ? createInvalidBackupError(file)
      : (toFileError(error, file) ?? error)
  })
}
