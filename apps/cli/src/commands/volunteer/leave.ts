import { existsSync } from 'node:fs'
import { resolve } from 'node:path'
import type { AgentInit } from '@askee/agent'
import type { ControlClient } from '@askee/client'
import { createControlClient } from '@askee/client'
import { AskeeError, errorCode, errorText, systemClock, systemTimers } from '@askee/core'
import { Command } from 'commander'
import { maintainAsOwner, tryToMaintainAsOwner } from '../../background/owner.ts'
import { applySavedOptions, listOptions, tryReadSavedOptions } from '../../background/saved-options.ts'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { withNpxPrefix } from '../../terminal/hints.ts'
import { printJson, printNote, printToStdout } from '../../terminal/output.ts'
import { type AgentCommandOptions, createAgentCommand } from '../agent/agent.ts'
import {
  addDeviceKeyOptions,
  type DeviceKeyOptions,
  PASSPHRASE_FILE_HELP,
  toDeviceKeyChoice,
} from '../agent/device-key.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { defaultDataDirectory, JSON_OPTION } from '../options.ts'

interface LeaveOptions extends ClientOptions, DeviceKeyOptions {
  data: string
  erase?: boolean
  mdns: boolean
}

/** How long to wait for requesters to confirm the revocations. Any that do not answer learn of them later from the mesh. */
const CONFIRMATION_TIMEOUT_MS = 10_000
/** How long an agent on a busy machine may need to release its directory after it closes its socket. */
const SHUTDOWN_TIMEOUT_MS = 120_000
const POLL_INTERVAL_MS = 200
/** How long a starting agent may take to rule out that its standby took over. With default settings it needs half of this. */
const STANDBY_MINUTES = 10

export function createLeaveCommand(): Command {
  return addDeviceKeyOptions(new Command('leave'))
    .description('end all consents, tell the mesh, and stop the agent, for instance before you remove Askee')
    .option('--data <directory>', 'data directory of the agent', defaultDataDirectory())
    .option('--control <socket>', 'control socket of the agent')
    .option('--erase', 'delete its data too: keys, consents, log and blocks; withdraw its backup')
    .option('--no-mdns', 'when no agent runs, do not look for peers on the local network')
    .option('--passphrase-file <path>', PASSPHRASE_FILE_HELP)
    .option(...JSON_OPTION)
    .action(leave)
}

async function leave(options: LeaveOptions, command: Command): Promise<void> {
  const directory = options.data
  const isRunning = await isReachable(createClient(options))
  const isDefaultDirectory = command.getOptionValueSource('data') === 'default'
  await assertOneAgent(options, isRunning, isDefaultDirectory)
  const { isDataDirectory } = await import('@askee/agent')
  if (!isRunning && !isDataDirectory(directory)) {
    // Uninstallers run this for the default directory. A named one is probably mistyped, and the real one still holds the keys.
    if (options.erase === true && !isDefaultDirectory) {
      throw new AskeeError(
        'cli/no-data',
        `nothing to erase: no agent has been in ${resolve(directory)}. Nothing was ended or deleted. Name the agent's data directory with --data.`,
      )
    }
    if (options.json === true) printJson({ consents: 0, told: 0, left: [] })
    else printToStdout(`nothing to leave: no agent has been in ${directory}`)
    return
  }
  const ended = await endConsents(options, command).catch((error: unknown): Ended => {
    if (options.erase !== true) throw error
    // Damaged data or a missing key must not prevent erasure.
    return { consents: 0, told: 0, failure: errorText(error) }
  })
  const left = options.erase === true ? await erase(directory) : []
  if (options.json === true) return printJson({ ...ended, left })
  printToStdout(
    ended.failure === undefined
      ? `${formatCount(ended.consents, 'consent')} ended, ${ended.told} of them confirmed by their projects. The agent has stopped`
      : `The agent does not start, so no project was told that your consents end. Its data is deleted: nothing can run under them.\n${ended.failure}`,
  )
  if (options.erase !== true)
    printNote(`Its data is still in ${directory}. To delete it, delete that folder, or use --erase next time`)
  else if (left.length > 0)
    printNote(`${directory} was kept, because it has files that Askee did not create: ${left.join(', ')}`)
}

/** Checks that `--control` and `--data` refer to the same agent, so that no other agent's data is erased. */
async function assertOneAgent(options: LeaveOptions, isRunning: boolean, isDefault: boolean): Promise<void> {
  const { control, data, erase } = options
  if (control === undefined) return
  // Throws `client/unreachable`.
  if (!isRunning && isDefault) await createClient(options).consents()
  if (!isRunning || erase !== true) return
  const { isDataDirectoryLocked } = await import('@askee/agent')
  if (!isDefault && isDataDirectoryLocked(data)) return
  throw usageError(
    `${data} is not known to be the data directory of the agent at ${control}: name that one with --data. Nothing was ended or deleted.`,
  )
}

interface Ended {
  readonly consents: number
  readonly told: number
  /** Why the consents could not be ended. */
  readonly failure?: string
}

async function endConsents(options: LeaveOptions, command: Command): Promise<Ended> {
  const { client, stop } = await agentFor(options, command)
  await dismissStandby(client)
  const { consents } = await client.revokeAll('leaving')
  const firstTokens = consents.flatMap(({ tokens }) => tokens.slice(0, 1))
  const told = await countConfirmations(client, firstTokens)
  if (options.erase === true) await withdrawLastingFragment(client)
  await stop()
  return { consents: consents.length, told }
}

async function withdrawLastingFragment(client: ControlClient): Promise<void> {
  try {
    await client.withdrawLastingFragment()
  } catch (error) {
    printNote(errorText(error))
  }
}

/** Dismisses the standby, which would otherwise take over the node and its consents. */
async function dismissStandby(client: ControlClient): Promise<void> {
  try {
    await client.dismissStandby()
  } catch (error) {
    if (errorCode(error) === 'recovery/no-standby') return
    printNote(
      `Stop the standby of this computer, or it will bring the agent back. It could not be notified: ${errorText(error)}`,
    )
  }
}

interface ReachedAgent {
  readonly client: ControlClient
  /** Resolves when the agent has ended and its directory is free. */
  readonly stop: () => Promise<void>
}

/** Connects to the running agent or starts a temporary one, because only an agent can notify the requesters. */
async function agentFor(options: LeaveOptions, command: Command): Promise<ReachedAgent> {
  const client = createClient(options)
  if (await isReachable(client)) {
    const stop = async (): Promise<void> => {
      await client.stop()
      while (await isReachable(client)) await systemTimers.sleep(POLL_INTERVAL_MS)
    }
    return { client, stop }
  }
  // Whatever root writes before an erasure is erased too.
  if (options.erase === true) await tryToMaintainAsOwner(options.data, options)
  else await maintainAsOwner(options.data, options)
  const { agentPaths, DEFAULT_AGENT_INIT, startAgent, waitingForLeaseError } = await import('@askee/agent')
  const { unsure } = agentPaths(options.data)
  const wait = startStandbyTimeout(unsure, waitingForLeaseError(options.data).message, printNote)
  try {
    const init = { ...DEFAULT_AGENT_INIT, ...configureTemporaryAgent(options.data, command) }
    const agent = await startAgent(init, {}, wait.signal)
    return { client: createControlClient(agent.socket), stop: agent.stop }
  } finally {
    wait.end()
  }
}

/** The temporary agent keeps to the saved options. If they are damaged, it neither listens nor uses mDNS. */
function configureTemporaryAgent(
  data: string,
  leave: Command,
): Partial<AgentInit> & Pick<AgentInit, 'dataDirectory'> {
  const saved = tryReadSavedOptions(data)
  const agent = createAgentCommand()
  agent.parseOptions([...listOptions(leave, 'cli').filter((word) => word !== '--erase'), `--data=${data}`])
  applySavedOptions(agent, saved ?? ['--no-mdns'])
  const options = agent.opts<AgentCommandOptions>()
  const { network, bootstrap = [], stun, maxConnections, executor } = options
  // It needs no certificate, which may be gone by now.
  const listen = saved === undefined ? [] : options.listen?.filter((one) => !/\/(tls\/ws|wss)$/.test(one))
  return {
    network,
    bootstrap,
    stun,
    maxConnections,
    executor,
    ...(listen && { listen }),
    dataDirectory: data,
    localDiscovery: options.mdns ? 'mdns' : 'off',
    storageBytes: Math.round(options.storageGb * 1e9),
    deviceKey: toDeviceKeyChoice(options, '--passphrase-file'),
    logLevel: 'silent',
  }
}

/**
 * Limits a starting agent's wait for evidence that its standby has not taken over, which could otherwise be endless.
 * @param unsure the marker file that exists while the agent waits
 * @param why the explanation, printed once when the wait begins
 * @returns a signal that aborts the start after {@link STANDBY_MINUTES} of waiting
 */
export function startStandbyTimeout(
  unsure: string,
  why: string,
  notify: (text: string) => void,
): { readonly signal: AbortSignal; readonly end: () => void } {
  const over = new AbortController()
  let since: number | undefined
  const end = systemTimers.every(POLL_INTERVAL_MS, () => {
    if (!existsSync(unsure)) return
    const now = systemClock.monotonic()
    const note = `${why}\nThis command waits ${STANDBY_MINUTES} minutes at most; run that command in another terminal meanwhile.`
    if (since === undefined) notify(withNpxPrefix(note))
    since ??= now
    if (now - since < STANDBY_MINUTES * 60_000) return
    const message = `The agent could not find out within ${STANDBY_MINUTES} minutes whether its standby took over, so no consent was ended. If no standby runs, repeat this command, and while it waits, run the command that it prints in another terminal.`
    over.abort(new AskeeError('agent/waits', message))
  })
  return { signal: over.signal, end }
}

async function isReachable(client: ControlClient): Promise<boolean> {
  try {
    await client.consents()
    return true
  } catch (error) {
    if (errorCode(error) === 'client/unreachable') return false
    throw error
  }
}

/** Waits until every requester has confirmed the revocation, or until the timeout. Returns the number of confirmations. */
async function countConfirmations(client: ControlClient, tokens: readonly string[]): Promise<number> {
  const deadline = systemClock.monotonic() + CONFIRMATION_TIMEOUT_MS
  for (;;) {
    const history = await client.consentHistory()
    const told = new Set(history.filter(({ act }) => act === 'told').map(({ consent }) => consent))
    const confirmed = tokens.filter((token) => told.has(token)).length
    if (confirmed === tokens.length || systemClock.monotonic() > deadline) return confirmed
    await systemTimers.sleep(POLL_INTERVAL_MS)
  }
}

/** Erases the data directory. It retries, because the agent unlocks the directory shortly after closing its socket. */
async function erase(directory: string): Promise<string[]> {
  const { eraseData } = await import('@askee/agent')
  const deadline = systemClock.monotonic() + SHUTDOWN_TIMEOUT_MS
  for (let attempt = 1; ; attempt++) {
    try {
      return eraseData(directory)
    } catch (error) {
      if (errorCode(error) !== 'store/in-use' || systemClock.monotonic() > deadline) throw error
      if (attempt === 10) printNote(`waiting for the agent that uses ${directory} to stop`)
      await systemTimers.sleep(POLL_INTERVAL_MS)
    }
  }
}
