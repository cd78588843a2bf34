import { writeFile } from 'node:fs/promises'
import {
  KEY_CHAIN_PURPOSES,
  type KeyChainPurpose,
  type KeysView,
  NODE_CAPABILITIES,
  type NodeCapability,
  type ParanoidModeView,
  type PeerKeysView,
} from '@askee/client'
import { AskeeError } from '@askee/core'
import { Argument, type Command } from 'commander'
import { usageError } from '../../exit.ts'
import { printHint } from '../../terminal/hints.ts'
import { escapeTerminalText, type JsonOption, printNote, printResult } from '../../terminal/output.ts'
import { askYes } from '../../terminal/prompt.ts'
import { formatTable } from '../../terminal/table.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { createCommaListParser, createCommandGroup, createIntegerParser } from '../options.ts'
import { createKeysBackupCommand, createKeysRestoreCommand, createPassphraseCommand } from './backup.ts'
import { ownerRootCommand } from './root.ts'

export function keysCommand(): Command {
  return createCommandGroup('keys', 'show, change, void, back up and restore the keys of a computer', [
    createKeysListCommand(),
    createKeysRotateCommand(),
    createEmergencyRotationCommand(),
    createParanoidCommand(),
    createKeysBackupCommand(),
    createKeysRestoreCommand(),
    createPassphraseCommand(),
    createCertificateRequestCommand(),
    ownerRootCommand(),
  ])
}

function createKeysListCommand(): Command {
  return createClientCommand('list')
    .description('list the keys of this computer with their states, or the known keys of another computer')
    .option('--node <id>', 'another computer: show the keys that this computer would encrypt to now')
    .option('--ask', 'with --node: ask that computer first')
    .action(async (options: ClientOptions & { node?: string; ask?: boolean }) => {
      const client = createClient(options)
      if (options.node === undefined) return printKeys(await client.keys(), options)
      const peer = await client.peerKeys(options.node, options.ask === true ? 'ask' : 'known')
      printResult(options, peer, peerKeysTable)
    })
}

function printKeys(view: KeysView, options: JsonOption): void {
  printResult(options, view, ownKeysTable)
  if (options.json === true) return
  if (view.root === null) printHint('under no owner root (askee keys root create)')
  else printNote(`under the owner root ${view.root.root} since ${date(view.root.certifiedAt)}`)
  printNote(`locked by ${view.deviceKey.provider}: ${view.deviceKey.protects}`)
}

function ownKeysTable(view: KeysView): string {
  const rows = view.keys.map(({ use, kid, state, notBefore, expires }) => [
    use,
    kid,
    state,
    notBefore === null ? '' : date(notBefore),
    expires === null ? 'never' : date(expires),
    view.deviceKey.provider,
  ])
  return formatTable(['use', 'key', 'state', 'not before', 'expires', 'locked by'], rows)
}

function peerKeysTable(view: PeerKeysView): string {
  const rows = view.keys.map(({ use, kid, expires, code }) => [
    use,
    escapeTerminalText(kid ?? '—'),
    code ?? 'usable',
    expires === null ? '' : date(expires),
  ])
  return formatTable(['use', 'key', 'state', 'expires'], rows)
}

/** Formats a time in UTC, to the second. */
function date(milliseconds: number): string {
  return `${new Date(milliseconds).toISOString().slice(0, 19)}Z`
}

type EmergencyOptions = ClientOptions & { reason: string; yes?: boolean }

function useArgument(): Argument {
  return new Argument('[use]', 'only the keys for this use (default: all)').choices([...KEY_CHAIN_PURPOSES])
}

function createKeysRotateCommand(): Command {
  return createClientCommand('rotate')
    .description('make new keys now; the old ones still decrypt messages in transit for 24 hours')
    .addArgument(useArgument())
    .action(async (use: KeyChainPurpose | undefined, options: ClientOptions) => {
      printKeys(await createClient(options).rotateKeys({ uses: use && [use] }), options)
    })
}

function createEmergencyRotationCommand(): Command {
  return createClientCommand('emergency')
    .description('for stolen keys: void them at once, tell the mesh, and make new ones')
    .addArgument(useArgument())
    .requiredOption('--reason <text>', 'what happened; recorded in the audit log of this computer')
    .option('--yes', 'do not ask')
    .action(async (use: KeyChainPurpose | undefined, options: EmergencyOptions) => {
      if (options.yes !== true) await confirmEmergency(use)
      const request = { uses: use && [use], reason: options.reason }
      printKeys(await createClient(options).keyEmergency(request), options)
    })
}

async function confirmEmergency(use: KeyChainPurpose | undefined): Promise<void> {
  const loss =
    use === 'audit' || use === 'status'
      ? ''
      : 'Anything encrypted to these keys and not yet decrypted is lost. '
  const uses = use ?? KEY_CHAIN_PURPOSES.join(', ')
  printNote(`Every key for ${uses} becomes void at once. ${loss}This cannot be undone.`)
  if (!(await askYes('Type yes to void them, anything else to keep them: ')))
    throw new AskeeError('cli/declined', 'declined; every key is as it was')
}

const MODE_TEXTS: Readonly<Record<ParanoidModeView['mode'], string>> = {
  normal: 'normal: all conversations are allowed',
  paranoid:
    'paranoid: only critical conversations are allowed, encrypted twice; this computer neither requests nor does work',
}

function createParanoidCommand(): Command {
  return createClientCommand('paranoid')
    .description(
      'during an attack: void all keys, stop all conversations that are not critical, and encrypt the rest twice',
    )
    .addArgument(new Argument('[action]', 'without it, show the current mode').choices(['enter', 'leave']))
    .option('--reason <text>', 'what happened')
    .action(async (action: 'enter' | 'leave' | undefined, options: ClientOptions & { reason?: string }) => {
      const client = createClient(options)
      const print = (view: ParanoidModeView): void => printResult(options, view, MODE_TEXTS[view.mode])
      if (action === undefined) return print(await client.mode())
      const { reason } = options
      if (reason === undefined) throw usageError(`say why: askee keys paranoid ${action} --reason <text>`)
      print(await client.paranoid({ action, reason }))
    })
}

type RequestOptions = ClientOptions & { capabilities: NodeCapability[]; hours: number }

function createCertificateRequestCommand(): Command {
  return createClientCommand('request')
    .description('write a signed request for a certificate of this computer, valid for five minutes')
    .argument('<file>', 'file to write, for askee authority issue')
    .requiredOption(
      '--capabilities <names>',
      `capabilities to request: ${NODE_CAPABILITIES.join(', ')}`,
      createCommaListParser(NODE_CAPABILITIES),
    )
    .option('--hours <n>', 'how long the certificate should be valid', createIntegerParser(24, 72), 24)
    .action(async (file: string, options: RequestOptions) => {
      const { capabilities, hours } = options
      await writeFile(file, await createClient(options).certificateRequest({ capabilities, hours }))
      printResult(options, { file, capabilities, hours }, `request written to ${file}`)
      if (options.json !== true)
        printNote('Take it to the authority within five minutes: askee authority issue')
    })
}
