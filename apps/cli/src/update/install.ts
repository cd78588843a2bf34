import { existsSync, mkdtempSync, rmdirSync, rmSync, statSync } from 'node:fs'
import type { ControlClient } from '@askee/client'
import { AskeeError, errorCode, systemClock, systemTimers } from '@askee/core'
import type { AskeeInstallation } from '@askee/updates/install'
import {
  activateWithoutAgent,
  resolveVersionFolders,
  stageNextVersion,
  updateFailureReportFile,
  type VersionFolders,
} from '@askee/updates/install'
import { formatCount } from '../terminal/count.ts'
import { printNote } from '../terminal/output.ts'

const POLL_INTERVAL_MS = 500
const PROGRESS_INTERVAL_MS = 15_000
/** How long to wait for the agent to restart. This includes three trial runs of up to five minutes each. */
const RESTART_TIMEOUT_MS = 960_000

interface UpdatedAgent {
  readonly client: ControlClient
  readonly data: string
}

/** Whether root runs this command on another user's data. That user's agent lacks the rights to replace the installed program. */
export function isRootUpdatingOtherUser(data: string): boolean {
  return process.geteuid?.() === 0 && existsSync(data) && statSync(data).uid !== 0
}

/** Whether this user can install an update directly, without npm or root privileges. */
export function canInstallUpdate({ kind, command }: AskeeInstallation, data: string): boolean {
  if (kind !== 'npm' || isRootUpdatingOtherUser(data)) return false
  try {
    // On Windows `access` ignores permissions, so try to write.
    rmdirSync(mkdtempSync(`${resolveVersionFolders(command).next}-probe-`))
    return true
  } catch {
    return false
  }
}

/**
 * Replaces the installed version with a verified package. A running agent restarts in the new version.
 * @throws AskeeError `update/does-not-run`, in which case the previous version keeps running
 */
export async function installVerifiedUpdate(
  { command }: AskeeInstallation,
  next: { readonly file: string; readonly version: string },
  agent: UpdatedAgent & { readonly deviceKey: string },
): Promise<void> {
  const folders = resolveVersionFolders(command)
  // An update started from the dashboard inherits the agent's private umask, but all users must be able to run the program.
  process.umask(0o022)
  printNote('preparing it: unpacking, and a trial run without your data')
  try {
    await stageNextVersion(folders, next.file, next.version)
  } finally {
    rmSync(next.file)
  }
  try {
    updateFailureReportFile.forget(agent.data)
    await agent.client.restart()
  } catch (error) {
    if (errorCode(error) === 'client/unreachable')
      return await withoutAgent(folders, agent.data, agent.deviceKey)
    rmSync(folders.next, { recursive: true, force: true })
    throw error
  }
  printNote(`restarting the agent; the previous version comes back if ${next.version} does not start`)
  try {
    await waitForRestart(agent, next.version)
  } catch (error) {
    // Otherwise a later restart could install the staged version over a newer one.
    if (errorCode(error) === 'update/other-agent') rmSync(folders.next, { recursive: true, force: true })
    throw error
  }
}

/**
 * Restarts an agent that is still running an older version than the installed one. This happens after an update through npm,
 * or after another agent installed the update.
 * @returns whether an agent was restarted
 * @throws AskeeError `update/older-agent` if the agent cannot restart itself, or would not restart in `version`
 */
export async function restartOutdatedAgent(
  { command }: AskeeInstallation,
  agent: UpdatedAgent,
  version: string,
): Promise<boolean> {
  const { compareVersions } = await import('@askee/updates')
  try {
    const status = await agent.client.status()
    if (compareVersions(status.version, version) >= 0) return false
    // The agent may belong to another installation, such as the desktop app, so ask which version it would restart in.
    if (status.upgradedTo !== version) throw olderAgent()
    // A version staged by an interrupted update is older than the one that npm has installed since.
    rmSync(resolveVersionFolders(command).next, { recursive: true, force: true })
    updateFailureReportFile.forget(agent.data)
    await agent.client.restart()
  } catch (error) {
    if (errorCode(error) === 'client/unreachable') return false
    throw error
  }
  await waitForRestart(agent, version)
  return true
}

function olderAgent(): AskeeError {
  return new AskeeError(
    'update/older-agent',
    'The running agent is older than this command. Stop it and start it again: askee agent',
  )
}

async function withoutAgent(folders: VersionFolders, data: string, deviceKey: string): Promise<void> {
  const { lockDirectory } = await import('@askee/store')
  // Without a device key file, only the user can unlock the data, so the trial run is skipped.
  if (!existsSync(deviceKey)) return await activateWithoutAgent(folders, null)
  const release = lockDirectory(data)
  try {
    await activateWithoutAgent(folders, data)
  } finally {
    release()
  }
}

async function waitForRestart({ client, data }: UpdatedAgent, version: string): Promise<void> {
  let lastResponse = systemClock.monotonic()
  let reportedTasks = 0
  let reportedAt = lastResponse
  while (systemClock.monotonic() - lastResponse < RESTART_TIMEOUT_MS) {
    await systemTimers.sleep(POLL_INTERVAL_MS)
    try {
      const { reasons } = await client.state()
      const status = await client.status()
      lastResponse = systemClock.monotonic()
      if (status.version === version) return
      const failed = updateFailureReportFile.read(data)
      if (failed !== undefined) throw failed
      if (!reasons.some(({ code }) => code === 'stop/restart')) {
        throw new AskeeError(
          'update/other-agent',
          `The running agent belongs to another installation of Askee and restarted in version ${status.version}. Update that one, or stop the agent and repeat this command.`,
        )
      }
      const running = status.worker.leases.filter(({ state }) => state !== 'queued').length
      if (running > 0 && running !== reportedTasks)
        printNote(`waiting for ${formatCount(running, 'task')} to end`)
      reportedTasks = running
    } catch (error) {
      if (errorCode(error) !== 'client/unreachable') throw error
      const now = systemClock.monotonic()
      if (now - Math.max(reportedAt, lastResponse) < PROGRESS_INTERVAL_MS) continue
      reportedAt = now
      printNote(`waiting for the agent to start (${Math.round((now - lastResponse) / 1000)} s)`)
    }
  }
  throw new AskeeError('update/no-agent', 'The agent has not come back. Start it again: askee agent')
}
