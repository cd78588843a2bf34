import { accessSync, constants, existsSync, rmSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import type { ControlClient } from '@askee/client'
import { AskeeError, errorCode, systemClock, systemTimers } from '@askee/core'
import { count } from '../terminal/count.ts'
import { printNote } from '../terminal/output.ts'
import type { Installation } from './installation.ts'
import { failure, type Places, placesOf, prepareNext, putNextInPlace } from './next.ts'

const LOOK_PERIOD_MS = 500
/** An agent that is silent for longer does not come back: it tries its data for five minutes at most. */
const SILENCE_MS = 600_000

/** Whether the agent is a service of another user, for whom root looks after it: that user can put no program in place. */
export function isOthers(data: string): boolean {
  return process.geteuid?.() === 0 && existsSync(data) && statSync(data).uid !== 0
}

/** Whether this user can install without npm and without being root. */
export function canInstall({ kind, command }: Installation, data: string): boolean {
  if (kind !== 'npm' || process.execve === undefined || isOthers(data)) return false
  try {
    accessSync(dirname(placesOf(command).installed), constants.W_OK)
    return true
  } catch {
    return false
  }
}

/**
 * Installs a verified package in the place of the version that this is. An agent that runs goes on in the new one.
 * @throws AskeeError `update/does-not-run`; the version before goes on then
 */
export async function install(
  { command }: Installation,
  next: { readonly file: string; readonly version: string },
  agent: { readonly client: ControlClient; readonly data: string; readonly deviceKey: string },
): Promise<void> {
  const places = placesOf(command)
  // An agent that was told by its window to install has one for private data; everybody here runs the program.
  process.umask(0o022)
  printNote('preparing it')
  try {
    await prepareNext(places, next.file, next.version)
  } finally {
    rmSync(next.file)
  }
  try {
    failure.forget(agent.data)
    await agent.client.restart()
  } catch (error) {
    if (errorCode(error) === 'client/unreachable') return await withoutAgent(places, agent)
    rmSync(places.next, { recursive: true, force: true })
    throw errorCode(error) === 'control/not-found' ? olderAgent() : error
  }
  try {
    await untilBack(agent, next.version)
  } catch (error) {
    // Nobody is to find it there some day, when another version is installed.
    if (errorCode(error) === 'update/other-agent') rmSync(places.next, { recursive: true, force: true })
    throw error
  }
}

/**
 * Has an agent that runs an older version than the installed one go on in that: another agent was updated, or npm did it.
 * @returns whether there was one
 * @throws AskeeError `update/older-agent` when it would come back in the same version, or not at all
 */
export async function restartOlder(
  { command }: Installation,
  agent: { readonly client: ControlClient; readonly data: string },
  version: string,
): Promise<boolean> {
  const { compareVersions } = await import('@askee/updates')
  try {
    const status = await agent.client.status()
    if (compareVersions(status.version, version) >= 0) return false
    // Its own files say what it would start again in: it may be the app's.
    if (status.upgradedTo !== version || process.execve === undefined) throw olderAgent()
    // What an interrupted installation left is older than what npm has installed since.
    rmSync(placesOf(command).next, { recursive: true, force: true })
    failure.forget(agent.data)
    await agent.client.restart()
  } catch (error) {
    if (errorCode(error) === 'client/unreachable') return false
    throw errorCode(error) === 'control/not-found' ? olderAgent() : error
  }
  await untilBack(agent, version)
  return true
}

function olderAgent(): AskeeError {
  return new AskeeError(
    'update/older-agent',
    'The running agent is older than this command. Stop it and start it again: askee agent',
  )
}

async function withoutAgent(
  places: Places,
  { data, deviceKey }: { readonly data: string; readonly deviceKey: string },
): Promise<void> {
  const { lockDirectory } = await import('@askee/store')
  // Where the key is elsewhere, only its owner can open the data.
  if (!existsSync(deviceKey)) return await putNextInPlace(places, data, null)
  const release = lockDirectory(data)
  try {
    await putNextInPlace(places, data, ['--data', data])
  } finally {
    release()
  }
}

async function untilBack(
  { client, data }: { readonly client: ControlClient; readonly data: string },
  version: string,
): Promise<void> {
  let heard = systemClock.monotonic()
  let told = 0
  while (systemClock.monotonic() - heard < SILENCE_MS) {
    await systemTimers.sleep(LOOK_PERIOD_MS)
    try {
      const { reasons } = await client.state()
      const status = await client.status()
      heard = systemClock.monotonic()
      if (status.version === version) return
      const failed = failure.read(data)
      if (failed !== undefined) throw failed
      if (!reasons.some(({ code }) => code === 'stop/restart')) {
        throw new AskeeError(
          'update/other-agent',
          `The running agent belongs to another installation of Askee and restarted in version ${status.version}. Update that one, or stop the agent and repeat this command.`,
        )
      }
      const running = status.worker.leases.length
      if (running > 0 && running !== told) printNote(`waiting for ${count(running, 'task')} to end`)
      told = running
    } catch (error) {
      if (errorCode(error) !== 'client/unreachable') throw error
    }
  }
  throw new AskeeError('update/no-agent', 'The agent has not come back. Start it again: askee agent')
}
