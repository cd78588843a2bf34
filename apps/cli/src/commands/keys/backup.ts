import { stat } from 'node:fs/promises'
import { AskeeError, errorCode, shellQuote } from '@askee/core'
import { Command } from 'commander'
import { withNpxPrefix } from '../../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { addDeviceKeyOptions, type DeviceKeyOptions, toDeviceKeyChoice } from '../device-key.ts'
import { readFileArgument } from '../files.ts'
import { createClientFromOptions, defaultDataDirectory } from '../options.ts'
import { writeNewPrivateFile } from './root/share-files.ts'

/** The size limit of a key backup, so that a large file given by mistake is not read completely. */
const MAX_BACKUP_BYTES = 1024 * 1024

const PASSPHRASE_OPTION = [
  '--passphrase-file <path>',
  'file of mode 600 whose first line is the passphrase of the backup',
] as const

export function createKeysBackupCommand(): Command {
  return addAgentClientOptions(new Command('backup'))
    .description('write identities and the keys of the databases into a file that only a passphrase opens')
    .argument('<file>', 'file to create; an existing one is not overwritten')
    .requiredOption(...PASSPHRASE_OPTION)
    .action(async (file: string, options: AgentClientOptions & { passphraseFile: string }) => {
      const { readSecretFile } = await import('@askee/agent')
      const passphrase = await readSecretFile(options.passphraseFile)
      const client = createClientFromOptions(options)
      const bytes = await client.backUpKeys(passphrase)
      await writeNewPrivateFile(file, bytes)
      const { node } = await client.keys()
      if (options.json === true) return printJson({ file, node, bytes: bytes.byteLength })
      printToStdout(`keys of ${node} written to ${file}`)
      printNote('Keep the file and its passphrase away from this machine. It holds only keys, no data.')
    })
}

interface RestoreOptions extends DeviceKeyOptions {
  data: string
  passphraseFile: string
  devicePassphraseFile?: string
  json?: boolean
}

/** `askee keys restore`: restores the keys of a lost machine, without a running agent. */
export function createKeysRestoreCommand(): Command {
  return addDeviceKeyOptions(new Command('restore'))
    .description('restore the keys of a data directory from a backup; never overwrites keys')
    .argument('<file>', 'written by askee keys backup')
    .requiredOption(...PASSPHRASE_OPTION)
    .option('--data <directory>', 'data directory without keys', defaultDataDirectory())
    .option(
      '--device-passphrase-file <path>',
      'with --device-key passphrase: file whose first line is the passphrase of the device key',
    )
    .option('--json', 'print one JSON value and nothing else on standard output')
    .action(async (file: string, options: RestoreOptions) => {
      process.umask(0o077)
      const device = { option: '--device-passphrase-file', file: options.devicePassphraseFile }
      const deviceKey = toDeviceKeyChoice(options, device)
      const backup = await readBackup(file)
      const { restoreKeyBackup, unlockWithPassphraseFile } = await import('@askee/agent')
      const change = `askee keys passphrase --backup ${shellQuote(file)} --passphrase-file ${shellQuote(options.passphraseFile)} --new-passphrase-file FILE`
      const node = await unlockWithPassphraseFile(
        options.passphraseFile,
        (passphrase) => restoreKeyBackup({ dataDirectory: options.data, deviceKey, backup, passphrase }),
        (warning) => printNote(withNpxPrefix(`warning: ${warning} Change it: ${change}`)),
      ).catch((error: unknown) => {
        throw errorCode(error) === 'keys/locked-file' ? createInvalidBackupError(file) : error
      })
      if (options.json === true) return printJson({ node, data: options.data })
      printToStdout(`keys of ${node} restored into ${options.data}`)
      printNote(
        'Put the saved databases back before the first start, if there are any. Never run one node on two machines.',
      )
    })
}

export function createInvalidBackupError(file: string): AskeeError {
  return new AskeeError('keys/locked-file', `${file} is damaged, or is not a key backup`, { path: file })
}

export async function readBackup(file: string): Promise<Uint8Array> {
  const size = (await stat(file).catch(() => undefined))?.size ?? 0
  if (size <= MAX_BACKUP_BYTES) return readFileArgument(file)
  throw new AskeeError('keys/locked-file', `${file} has ${size} bytes and is not a key backup`)
}
