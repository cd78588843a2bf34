import { realpath } from 'node:fs/promises'
import { AskeeError, errorCode, shellQuote, systemRandom, toFileError } from '@askee/core'
import { tryStat } from '@askee/jobs'
import { Command, Option } from 'commander'
import { maintainAsOwner, tryToMaintainAsOwner } from '../../background/owner.ts'
import { reopenPrivateState } from '../../background/private-state.ts'
import { replaceSavedPassphraseFile } from '../../background/saved-options.ts'
import { printNpxHint } from '../../terminal/hints.ts'
import { type JsonOption, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import {
  addDeviceKeyOptions,
  DEVICE_PASSPHRASE_OPTION,
  type DeviceKeyOptions,
  toDeviceKeyChoice,
} from '../agent/device-key.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { createUnreadableFileError, readFileArgument } from '../files.ts'
import { defaultDataDirectory, JSON_OPTION } from '../options.ts'
import { writeNewPrivateFile } from './shares.ts'

/** The size limit of a key backup, so that a large file given by mistake is not read completely. */
const MAX_BACKUP_BYTES = 1024 * 1024

const PASSPHRASE_OPTION = [
  '--passphrase-file <path>',
  'file of mode 600 whose first line is the passphrase of the backup',
] as const

export function createKeysBackupCommand(): Command {
  return createClientCommand('backup')
    .description('write identities and the keys of the databases into a file that only a passphrase opens')
    .argument('<file>', 'file to create; an existing one is not overwritten')
    .requiredOption(...PASSPHRASE_OPTION)
    .action(async (file: string, options: ClientOptions & { passphraseFile: string }) => {
      const { readSecretFile } = await import('@askee/agent')
      const passphrase = await readSecretFile(options.passphraseFile)
      const client = createClient(options)
      const bytes = await client.backUpKeys(passphrase)
      await writeNewPrivateFile(file, bytes)
      const { node } = await client.keys()
      if (options.json === true) return printJson({ file, node, bytes: bytes.byteLength })
      printToStdout(`keys of ${node} written to ${file}`)
      printNote('Keep the file and its passphrase away from this computer. It holds only keys, no data.')
    })
}

type RestoreOptions = DeviceKeyOptions & JsonOption & { data: string; passphraseFile: string }

export function createKeysRestoreCommand(): Command {
  return addDeviceKeyOptions(new Command('restore'))
    .description('restore the keys of a data directory from a backup; never overwrites keys')
    .argument('<file>', 'written by askee keys backup')
    .requiredOption(...PASSPHRASE_OPTION)
    .option('--data <directory>', 'data directory without keys', defaultDataDirectory())
    .option(...DEVICE_PASSPHRASE_OPTION)
    .option(...JSON_OPTION)
    .action(async (file: string, options: RestoreOptions) => {
      process.umask(0o077)
      const deviceKey = toDeviceKeyChoice(options, '--device-passphrase-file')
      // The command may start again, and the backup may be a pipe.
      reopenPrivateState(options.data)
      const backup = await readBackup(file)
      await maintainAsOwner(options.data, options)
      const { restoreKeyBackup, unlockWithPassphraseFile } = await import('@askee/agent')
      const change = `askee keys passphrase --backup ${shellQuote(file)} --passphrase-file ${shellQuote(options.passphraseFile)} --new-passphrase-file FILE`
      const node = await unlockWithPassphraseFile(
        options.passphraseFile,
        (passphrase) => restoreKeyBackup({ dataDirectory: options.data, deviceKey, backup, passphrase }),
        (warning) => printNpxHint(`warning: ${warning} Change it: ${change}`),
      ).catch((error: unknown) => {
        throw errorCode(error) === 'keys/locked-file' ? createInvalidBackupError(file) : error
      })
      if (options.json === true) return printJson({ node, data: options.data })
      printToStdout(`keys of ${node} restored into ${options.data}`)
      printNote(
        'Put the saved databases back before the first start, if there are any. Never run one agent on two computers.',
      )
    })
}

function createInvalidBackupError(file: string): AskeeError {
  return new AskeeError('keys/locked-file', `${file} is damaged, or is not a key backup`, { path: file })
}

async function readBackup(file: string): Promise<Uint8Array> {
  const size = tryStat(file)?.size ?? 0
  if (size <= MAX_BACKUP_BYTES) return readFileArgument(file)
  throw new AskeeError('keys/locked-file', `${file} has ${size} bytes and is not a key backup`)
}

interface PassphraseOptions extends JsonOption {
  data: string
  backup?: string
  passphraseFile: string
  newPassphraseFile: string
}

export function createPassphraseCommand(): Command {
  return new Command('passphrase')
    .description('change the passphrase of a data directory, whose agent must be stopped, or of a key backup')
    .requiredOption('--passphrase-file <path>', 'file of mode 600 whose first line is the current passphrase')
    .requiredOption('--new-passphrase-file <path>', 'the same for the new passphrase, in UTF-8 or UTF-16')
    .option('--data <directory>', 'folder of an agent, an authority or a fleet', defaultDataDirectory())
    .addOption(new Option('--backup <file>', 'a file written by askee keys backup').conflicts('data'))
    .option(...JSON_OPTION)
    .action(async (options: PassphraseOptions) => {
      const { data, backup, newPassphraseFile } = options
      // Root may do this itself, because the replaced file keeps its owner.
      if (backup === undefined) await tryToMaintainAsOwner(data, options)
      await changeKeyPassphrase(options)
      const isSaved = backup === undefined && (await replaceSavedPassphraseFile(data, newPassphraseFile))
      if (options.json === true) return printJson({ changed: backup ?? data })
      printToStdout(`the passphrase of ${backup ?? data} is now the one in ${newPassphraseFile}`)
      if (isSaved) printNote('The agent now starts with that file.')
      else if (backup === undefined)
        printNote('Wherever a service or a command names the old file, replace it or name the new one.')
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
