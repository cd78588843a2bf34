import { basename, dirname, resolve } from 'node:path'
import type { ControlClient, RecoveryStatusView } from '@askee/client'
import { Command } from 'commander'
import { makeCommandsPasteable } from '../../terminal/hints.ts'
import { escapeTerminalText, printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type AgentClientOptions, addAgentClientOptions } from '../consent/options.ts'
import { createClientFromOptions, createDecimalParser } from '../options.ts'

const NEEDS_KEY =
  'Only your recovery key opens them. Put it on paper, away from this machine: askee recovery key'

/**
 * Resolves the command-line argument that names the backup target to restore from. If the target is a folder, returns the
 * subfolder that holds the backups made with the recovery key `key`.
 */
export async function resolveRestoreTarget(name: string, key: { readonly id: string }): Promise<string> {
  const { locateBackupFolder, nodeOfPlace } = await import('@askee/recovery')
  return nodeOfPlace(name) === undefined ? locateBackupFolder(resolve(name), key.id) : name
}

/**
 * Converts a command-line argument to the name under which the running agent knows a backup target. If the user named the
 * `askee-…` subfolder inside a target, returns the parent folder.
 */
async function resolveAgentTarget(name: string, client: ControlClient): Promise<string> {
  const { nodeOfPlace } = await import('@askee/recovery')
  if (nodeOfPlace(name) !== undefined) return name
  const path = resolve(name)
  if (!/^askee-12D3KooW\w{44}$/.test(basename(path))) return path
  // Earlier versions accepted the inner folder as a target of its own.
  return (await client.recovery()).places.some(({ place }) => place === path) ? path : dirname(path)
}

export function createAddTargetCommand(): Command {
  return addAgentClientOptions(new Command('use'))
    .description('back up to a place now, and automatically from then on')
    .argument('<place>', 'a folder on another disk, or the id or address of a node whose owner agreed')
    .action(async (place: string, options: AgentClientOptions) => {
      const client = createClientFromOptions(options)
      const view = await client.useBackupPlace(await resolveAgentTarget(place, client))
      printRecoveryStatus(view, options)
      if (options.json !== true) printNote(makeCommandsPasteable(NEEDS_KEY))
    })
}

export function createRemoveTargetCommand(): Command {
  return addAgentClientOptions(new Command('forget'))
    .description('stop backing up to a place; existing backups stay there')
    .argument('<place>')
    .action(async (place: string, options: AgentClientOptions) => {
      const client = createClientFromOptions(options)
      printRecoveryStatus(await client.forgetBackupPlace(await resolveAgentTarget(place, client)), options)
    })
}

export function createRecoveryStatusCommand(): Command {
  return addAgentClientOptions(new Command('status'))
    .description('show where the backups are, and how new they are')
    .action(async (options: AgentClientOptions) =>
      printRecoveryStatus(await createClientFromOptions(options).recovery(), options),
    )
}

interface KeepForOptions extends AgentClientOptions {
  storageGb: number
}

export function createHostBackupsCommand(): Command {
  return addAgentClientOptions(new Command('keep-for'))
    .description('keep backups of another node on this machine; nobody here can read them')
    .argument('<node>', 'its id: askee status --id prints it there')
    .option(
      '--storage-gb <size>',
      'disk space for the backups; 0 erases them',
      createDecimalParser(0, 1_000_000),
      10,
    )
    .action(async (node: string, options: KeepForOptions) => {
      const client = createClientFromOptions(options)
      printRecoveryStatus(await client.keepFor(node, Math.floor(options.storageGb * 1e9)), options)
      if (options.json === true || options.storageGb === 0) return
      const { addresses, node: self } = await client.status()
      const { isPrivateHost } = await import('@askee/agent')
      printNote(
        `On the other machine: askee recovery use ${mostReachableAddress(addresses, isPrivateHost) ?? self}`,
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

export function createRestoreDrillCommand(): Command {
  return addAgentClientOptions(new Command('drill'))
    .description('test a restore from every place, on a copy')
    .action(async (options: AgentClientOptions) => {
      const view = await createClientFromOptions(options).drill()
      printRecoveryStatus(view, options)
      const isWhole = view.places.length > 0 && view.places.every(({ drill }) => drill?.problem === null)
      if (!isWhole) process.exitCode = 1
    })
}

export function createRecoveryBackupCommand(): Command {
  return addAgentClientOptions(new Command('backup'))
    .description('back up to every place now')
    .action(async (options: AgentClientOptions) => {
      const view = await createClientFromOptions(options).backUp()
      printRecoveryStatus(view, options)
      const failed = view.places.filter(({ problem }) => problem !== null).length
      if (failed > 0 || view.places.length === 0) process.exitCode = 1
    })
}

export function printRecoveryStatus(view: RecoveryStatusView, { json }: AgentClientOptions): void {
  if (json === true) printJson(view)
  else
    for (const line of [
      ...formatTargets(view, Date.now()),
      ...standbyLines(view, Date.now()),
      ...keptLines(view),
    ])
      printToStdout(makeCommandsPasteable(line))
}

/** The status lines of the backup targets, followed by alarms. */
function formatTargets({ places, alarms }: RecoveryStatusView, now: number): string[] {
  if (places.length === 0) {
    return [
      'There is no backup. Name a folder on another disk, or a node that keeps one: askee recovery use PLACE',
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

function keptLines({ keeps }: RecoveryStatusView): string[] {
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
