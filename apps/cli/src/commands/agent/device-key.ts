import type { DeviceKeyChoice } from '@askee/agent'
import { type Command, Option } from 'commander'
import { usageError } from '../../exit.ts'
import { printNpxHint } from '../../terminal/hints.ts'

export interface DeviceKeyOptions {
  deviceKey: Exclude<DeviceKeyChoice['provider'], 'memory'>
  pkcs11Module?: string
  pkcs11Token?: string
  pinFile?: string
  passphraseFile?: string
  devicePassphraseFile?: string
}

export const PASSPHRASE_FILE_HELP = 'with --device-key passphrase: file whose first line is the passphrase'

/** The passphrase option of the commands that restore a data directory. */
export const DEVICE_PASSPHRASE_OPTION = [
  '--device-passphrase-file <path>',
  `${PASSPHRASE_FILE_HELP} of the device key`,
] as const

/** Returns a function that prints a warning only once, because some commands open the device key several times. */
function warnOnce(): (warning: string) => void {
  let hasWarned = false
  return (warning) => {
    if (!hasWarned) printNpxHint(`warning: ${warning}`)
    hasWarned = true
  }
}

/** Adds the options that select the device key provider. The caller adds the passphrase option. */
export function addDeviceKeyOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--device-key <provider>', 'where to keep the key that encrypts all other keys on disk')
        .choices(['software', 'keychain', 'passphrase', 'pkcs11'])
        .default('software'),
    )
    .option('--pkcs11-module <path>', 'with --device-key pkcs11: library of the token')
    .option('--pkcs11-token <label>', 'with --device-key pkcs11: label of the token')
    .option('--pin-file <path>', 'with --device-key pkcs11: file whose first line is the PIN')
}

/**
 * Builds the device key choice from parsed options.
 * @param passphraseOption the option with which this command takes the device key's passphrase
 * @throws AskeeError `cli/usage` if a required option is missing
 */
export function toDeviceKeyChoice(
  options: DeviceKeyOptions,
  passphraseOption: '--passphrase-file' | '--device-passphrase-file',
): DeviceKeyChoice {
  const file =
    passphraseOption === '--passphrase-file' ? options.passphraseFile : options.devicePassphraseFile
  const needed = (name: string, value: string | undefined): string => {
    if (value !== undefined) return value
    throw usageError(`--device-key ${options.deviceKey} needs ${name}`)
  }
  switch (options.deviceKey) {
    case 'passphrase':
      return { provider: 'passphrase', passphraseFile: needed(passphraseOption, file), onWarning: warnOnce() }
    case 'pkcs11':
      return {
        provider: 'pkcs11',
        module: needed('--pkcs11-module', options.pkcs11Module),
        token: needed('--pkcs11-token', options.pkcs11Token),
        pinFile: needed('--pin-file', options.pinFile),
      }
    default:
      return { provider: options.deviceKey }
  }
}
