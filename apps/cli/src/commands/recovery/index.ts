import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { basename, dirname, resolve } from 'node:path'
import type { ControlClient, RecoveryStatusView } from '@askee/client'
import { AskeeError, shellQuote, systemRandom, systemTimers } from '@askee/core'
import type { Command } from 'commander'
import { tryToMaintainAsOwner } from '../../background/owner.ts'
import { makeCommandsPasteable, printHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient, createClientCommand } from '../client.ts'
import { assertEmptyFolder, type SplitOptions, writeShareFiles } from '../keys/shares.ts'
import {
  createCommandGroup,
  createDecimalParser,
  createIntegerParser,
  defaultDataDirectory,
} from '../options.ts'
import { createRecoveryRestoreCommand, createStandbyCommand } from './restore.ts'

export function recoveryCommand(): Command {
  const description = 'back up everything that this agent has, and restore it after a disk is lost'
  return createCommandGroup('recovery', description, [
    createAddTargetCommand(),
    createRemoveTargetCommand(),
    createHostBackupsCommand(),
    createRecoveryKeyCommand(),
    createRecoveryStatusCommand(),
    createRecoveryBackupCommand(),
    createRestoreDrillCommand(),
    createRecoveryRestoreCommand(),
    createAppointStandbyCommand(),
    createDismissStandbyCommand(),
    createStandbyCommand(),
  ])
}

const NEEDS_KEY =
  'Only your recovery key opens them. Put it on paper, away from this computer: askee recovery key'

/** Converts a typed backup target to the agent's name for it. A target's `askee-…` subfolder stands for the target itself. */
async function resolveAgentTarget(name: string, client: ControlClient): Promise<string> {
  const { getTargetNodeId } = await import('@askee/recovery')
  if (getTargetNodeId(name) !== undefined) return name
  const path = resolve(name)
  if (!/^askee-12D3KooW\w{44}$/.test(basename(path))) return path
  // The stored targets may include the inner folder itself.
  return (await client.recovery()).places.some(({ place }) => place === path) ? path : dirname(path)
}

function createAddTargetCommand(): Command {
  return createClientCommand('use')
    .description('back up to a place now, and automatically from then on')
    .argument('<place>', 'a folder on another disk, or the id or address of a computer whose owner agreed')
    .action(async (place: string, options: ClientOptions) => {
      const client = createClient(options)
      const view = await client.useBackupPlace(await resolveAgentTarget(place, client))
      printRecoveryStatus(view, options)
      if (options.json !== true) printHint(NEEDS_KEY)
    })
}

function createRemoveTargetCommand(): Command {
  return createClientCommand('forget')
    .description('stop backing up to a place; existing backups stay there')
    .argument('<place>')
    .action(async (place: string, options: ClientOptions) => {
      const client = createClient(options)
      printRecoveryStatus(await client.forgetBackupPlace(await resolveAgentTarget(place, client)), options)
    })
}

function createRecoveryStatusCommand(): Command {
  return createClientCommand('status')
    .description('show where the backups are, and how new they are')
    .action(async (options: ClientOptions) =>
      printRecoveryStatus(await createClient(options).recovery(), options),
    )
}

function createHostBackupsCommand(): Command {
  return createClientCommand('keep-for')
    .description('keep backups of another computer on this one; nobody here can read them')
    .argument('<computer>', 'its id: askee status --id prints it there')
    .option(
      '--storage-gb <size>',
      'disk space for the backups; 0 erases them',
      createDecimalParser(0, 1_000_000),
      10,
    )
    .action(async (node: string, options: ClientOptions & { storageGb: number }) => {
      const client = createClient(options)
      printRecoveryStatus(await client.keepFor(node, Math.floor(options.storageGb * 1e9)), options)
      if (options.json === true || options.storageGb === 0) return
      const { addresses, node: self } = await client.status()
      const { isPrivateHost } = await import('@askee/agent')
      printNote(
        `On the other computer: askee recovery use ${mostReachableAddress(addresses, isPrivateHost) ?? self}`,
      )
    })
}

/** Picks the address that most peers can reach: a public one, else a relayed one, else one in the local network. */
export function mostReachableAddress(
  addresses: readonly string[],
  isPrivateHost: (host: string) => boolean,
): string | undefined {
  const rank = (address: string): number => {
    const [, kind = '', host = ''] = address.split('/')
    if (/^(127\.|::1$)/.test(host)) return 3
    if (kind.startsWith('ip') && isPrivateHost(host)) return 2
    return address.includes('/p2p-circuit') ? 1 : 0
  }
  return addresses.toSorted((a, b) => rank(a) - rank(b))[0]
}

function createRestoreDrillCommand(): Command {
  return createClientCommand('drill')
    .description('test a restore from every place, on a copy')
    .action(async (options: ClientOptions) => {
      const view = await createClient(options).drill()
      printRecoveryStatus(view, options)
      const isWhole = view.places.length > 0 && view.places.every(({ drill }) => drill?.problem === null)
      if (!isWhole) process.exitCode = 1
    })
}

function createRecoveryBackupCommand(): Command {
  return createClientCommand('backup')
    .description('back up to every place now')
    .action(async (options: ClientOptions) => {
      const view = await createClient(options).backUp()
      printRecoveryStatus(view, options)
      const isDone = view.places.length > 0 && view.places.every(({ problem }) => problem === null)
      if (!isDone) process.exitCode = 1
    })
}

function printRecoveryStatus(view: RecoveryStatusView, { json }: ClientOptions): void {
  const lines = [...formatTargets(view, Date.now()), ...standbyLines(view, Date.now()), ...hostedLines(view)]
  if (json === true) printJson(view)
  else for (const line of lines) printToStdout(makeCommandsPasteable(line))
}

/** The status lines of the backup targets, followed by alarms. */
function formatTargets({ places, alarms }: RecoveryStatusView, now: number): string[] {
  if (places.length === 0) {
    return [
      'There is no backup. Name a folder on another disk, or a computer that keeps one: askee recovery use PLACE',
    ]
  }
  const lines = places.flatMap(({ place, last, problem, drill }) => [
    `${escapeTerminalText(place)}  ${last === null ? 'no backup yet' : `${megabytes(last.bytes)}, backed up ${age(now - last.at)} ago`}`,
    ...(problem === null ? [] : [`  FAILED: ${escapeTerminalText(problem)}`]),
    ...(drill === null || drill.problem !== null ? [] : [`  restored on a copy ${age(now - drill.at)} ago`]),
  ])
  return [...lines, ...alarms.map((text) => `ALARM: ${escapeTerminalText(text)}`)]
}

function standbyLines({ standby }: RecoveryStatusView, now: number): string[] {
  if (standby === null) return []
  const { seen, leaseMs, places } = standby
  const name =
    seen === null ? 'not seen yet' : `${escapeTerminalText(seen.name)}, seen ${age(now - seen.at)} ago`
  return [
    `standby: ${name}; takes over after ${leaseMs / 60_000} min without a heartbeat at ${places.length === 1 ? escapeTerminalText(places[0] ?? '') : `most of ${places.length} places`}`,
  ]
}

function hostedLines({ keeps }: RecoveryStatusView): string[] {
  return keeps.map(
    ({ node, bytes, maxBytes }) => `kept for ${node}: ${megabytes(bytes)} of at most ${megabytes(maxBytes)}`,
  )
}

function megabytes(bytes: number): string {
  return `${(bytes / 1e6).toFixed(1)} MB`
}

function age(milliseconds: number): string {
  const minutes = Math.max(0, Math.floor(milliseconds / 60_000))
  if (minutes < 120) return `${minutes} min`
  return minutes < 2880 ? `${Math.floor(minutes / 60)} h` : `${Math.floor(minutes / 1440)} days`
}

function createRecoveryKeyCommand(): Command {
  return createClientCommand('key')
    .description('print the key that opens the backups, to be written on paper')
    .option('--shares-to <folder>', 'write shares of the key instead, one for each keeper')
    .option('--shares <n>', 'number of shares', createIntegerParser(2, 16), 5)
    .option('--threshold <n>', 'number of shares needed to recover the key', createIntegerParser(2, 16), 3)
    .action(async (options: SplitOptions & { sharesTo?: string }) => {
      process.umask(0o077)
      const { sharesTo: folder, shares: total, threshold } = options
      if (folder !== undefined) await assertEmptyFolder(folder)
      const key = await createClient(options).recoveryKey()
      if (folder === undefined) {
        if (options.json === true) return printJson({ key })
        printToStdout(key)
        return printNote(
          'Anyone with this key can read everything that this agent has. Keep it away from this computer.',
        )
      }
      const { decodePaperKey, splitSeedIntoShares } = await import('@askee/keys')
      const seed = decodePaperKey(key)
      const shares = await splitSeedIntoShares('recovery', seed, { total, threshold }, systemRandom)
      const texts = shares.map(
        (share, i) => `Askee recovery key, share ${i + 1} of ${total}

share ${share}

Any ${threshold} of the ${total} shares open the backups of a lost computer:
askee recovery restore PLACE --share FILE --share FILE …
Fewer reveal nothing. On paper, the line that begins with "share" is enough.
`,
      )
      const files = await writeShareFiles(folder, texts)
      if (options.json === true) return printJson({ threshold, files })
      for (const file of files) printToStdout(file)
      printNote(
        `Any ${threshold} of them open the backups. Give each to a different keeper, and leave none here.`,
      )
    })
}

function createAppointStandbyCommand(): Command {
  return createClientCommand('appoint')
    .description('appoint a standby: another computer takes over automatically if this one fails')
    .option(
      '--minutes <n>',
      'how long this computer may be cut off from the backup places before it stops all activity',
      createDecimalParser(0.1, 60),
      2,
    )
    .action(async (options: ClientOptions & { minutes: number }) => {
      const view = await createClient(options).appointStandby(Math.round(options.minutes * 60_000))
      printRecoveryStatus(view, options)
      if (options.json === true) return
      const places = (view.standby?.places ?? []).map(shellQuote).join(' ')
      printHint(
        `Save the key that askee recovery key prints in a file on the other computer. Then run there: askee recovery standby ${places} --key-file FILE`,
      )
    })
}

function createDismissStandbyCommand(): Command {
  return createClientCommand('dismiss')
    .description('dismiss the standby, so that no other computer takes over')
    .option('--alone', 'for a waiting agent: confirm that no standby is running or has taken over')
    .action(async (options: ClientOptions & { alone?: boolean }) => {
      if (options.alone !== true)
        return printRecoveryStatus(await createClient(options).dismissStandby(), options)
      const { agentPaths } = await import('@askee/agent')
      const { alone, directory } = agentPaths(options.data ?? defaultDataDirectory())
      // Root may do this itself, because the agent only deletes the file.
      await tryToMaintainAsOwner(directory)
      rmSync(alone, { force: true })
      writeFileSync(alone, '', { flag: 'wx' })
      // A waiting agent deletes the file to confirm.
      for (let tries = 0; existsSync(alone) && tries < 50; tries++) await systemTimers.sleep(200)
      if (!existsSync(alone)) return printNote('The agent continues without a standby.')
      rmSync(alone)
      throw new AskeeError(
        'recovery/nobody-waits',
        'no agent is waiting there. Start it, or if it is already running, use: askee recovery dismiss',
      )
    })
}
