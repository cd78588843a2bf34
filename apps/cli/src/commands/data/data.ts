import type { AcceptRestoredDataResult, DatabaseMismatch } from '@askee/agent'
import { AskeeError } from '@askee/core'
import { Command } from 'commander'
import { maintainAsOwner } from '../../background/owner.ts'
import { applySavedKeyOptions } from '../../background/saved-options.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { type JsonOption, printNote, printResult } from '../../terminal/output.ts'
import { askYes } from '../../terminal/prompt.ts'
import {
  addDeviceKeyOptions,
  type DeviceKeyOptions,
  PASSPHRASE_FILE_HELP,
  toDeviceKeyChoice,
} from '../agent/device-key.ts'
import { defaultDataDirectory, JSON_OPTION } from '../options.ts'
import { createAcknowledgeCommand, createRepairCommand } from './data-repair.ts'

export function dataCommand(): Command {
  return new Command('data')
    .description('repair a data directory, or accept a restored one')
    .addCommand(createRepairCommand())
    .addCommand(createAcknowledgeCommand())
    .addCommand(createAcceptRestoredCommand())
}

interface AcceptOptions extends DeviceKeyOptions, JsonOption {
  data: string
  reason: string
  yes?: boolean
}

const FINDINGS: Readonly<Record<DatabaseMismatch['finding'], string>> = {
  older: 'is older than the version last seen here',
  unknown: 'is unknown here: its latest version is not listed',
  missing: 'is missing; a new one will be created',
  plain: 'is not encrypted, so anybody may have written it; it will be encrypted',
  changed: 'has changed since it was closed',
}

/** `askee data accept-restored`: makes an agent start with databases that were restored from a copy. */
function createAcceptRestoredCommand(): Command {
  return addDeviceKeyOptions(new Command('accept-restored'))
    .description('accept the databases that you restored from a backup')
    .option('--data <directory>', 'data directory', defaultDataDirectory())
    .option('--passphrase-file <path>', PASSPHRASE_FILE_HELP)
    .option('--reason <text>', 'recorded in the audit log of this computer', 'restored from a copy')
    .option('--yes', 'do not ask')
    .option(...JSON_OPTION)
    .action(async (options: AcceptOptions, command: Command) => {
      process.umask(0o077)
      await maintainAsOwner(options.data, options)
      applySavedKeyOptions(command)
      const { acceptRestoredData } = await import('@askee/agent')
      const accepted = await acceptRestoredData({
        dataDirectory: options.data,
        deviceKey: toDeviceKeyChoice(options, '--passphrase-file'),
        reason: options.reason,
        confirm: async (found) => {
          printNote(question(found))
          return options.yes === true || askYes('Type yes to accept it as it is, anything else to decline: ')
        },
      })
      if (accepted === null) throw new AskeeError('cli/declined', 'declined; everything is as it was')
      printResult(options, accepted, () => makeCommandsPasteable(answer(accepted)))
    })
}

function question(found: readonly DatabaseMismatch[]): string {
  return [
    ...found.map(({ name, finding }) => `${name} ${FINDINGS[finding]}.`),
    'If you did not put it there yourself, somebody else did: say no, and put your newest copy back.',
    'Everything since the copy was made is lost. Its consents are suspended until you resume them,',
    'because you may have revoked one since.',
  ].join('\n')
}

function answer({ databases, suspended }: AcceptRestoredDataResult): string {
  if (databases.length === 0) return 'every database is as it was last seen; nothing had to be accepted'
  return [
    `accepted: ${databases.map(({ name }) => name).join(', ')} (written into the audit log)`,
    suspended.length === 0
      ? 'no consent was live in it'
      : `${formatCount(suspended.length, 'consent is', 'consents are')} suspended: askee consent list shows which, askee consent resume reactivates one`,
    'Once the agent runs, it may report a rollback of its log or databases. To accept that: askee audit accept --reason WHY',
  ].join('\n')
}
