import type { DeviceKeyChoice } from '@askee/agent'
import { type Command, Option } from 'commander'
import { usageError } from '../exit.ts'
import { withNpxPrefix } from '../terminal/hints.ts'
import { printNote } from '../terminal/output.ts'

export interface DeviceKeyOptions {
  deviceKey: Exclude<DeviceKeyChoice['provider'], 'memory'>
  pkcs11Module?: string
  pkcs11Token?: string
  pinFile?: string
}

/** Returns a function that prints a warning only once, because some commands open the device key several times. */
function warnOnce(): (warning: string) => void {
  let hasWarned = false
  return (warning) => {
    if (!hasWarned) printNote(withNpxPrefix(`warning: ${warning}`))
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
 * @param passphrase the name and value of the passphrase option
 * @throws AskeeError `cli/usage` if a required option is missing
 */
export function toDeviceKeyChoice(
  options: DeviceKeyOptions,
  passphrase: { readonly option: string; readonly file: string | undefined },
): DeviceKeyChoice {
  const needed = (name: string, value: string | undefined): string => {
    if (value !== undefined) return value
    throw usageError(`--device-key ${options.deviceKey} needs ${name}`)
  }
  switch (options.deviceKey) {
    case 'passphrase':
      return {
        provider: 'passphrase',
        passphraseFile: needed(passphrase.option, passphrase.file),
        onWarning: warnOnce(),
      }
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
