import { resolve } from 'node:path'
import {
  AskeeError,
  errorCode,
  errorText,
  type Milliseconds,
  silentLogger,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import { agentPaths, eraseData, openSecrets } from '@askee/data-directory'
import {
  acquireLease,
  awaitLeaseExpiry,
  createBackupCipher,
  type FailoverAppointment,
  findAppointment,
  isMajority,
  writeHeartbeat,
} from '../index.ts'
import { openBackupStateFile } from './backup-state.ts'
import { bootId, openLeaseFile, timeSinceBoot } from './lease-file.ts'
import { assertEmptyFolder, type RestoredNode, type RestoreNodeInit, restoreNode } from './restore.ts'
import { type BackupTargetConnections, connectToBackupTargets } from './targets.ts'

export interface RunAsStandbyInit extends Omit<RestoreNodeInit, 'appointment'> {
  /** This machine's name, which is shown on the primary. */
  readonly name: string
  readonly signal: AbortSignal
  /** Receives a message whenever the status changes. */
  readonly tell: (news: string) => void
}

const PRESENCE_PERIOD: Milliseconds = 300_000
const RETRY_AFTER: Milliseconds = 10_000

/**
 * Waits until the primary is gone, then restores the node on this machine. When the promise resolves, this machine holds the
 * lease, so the agent must start at once.
 * @throws AskeeError `agent/restore-occupied`, or `recovery/place` for an invalid target
 * @throws the abort reason if `signal` is aborted
 */
export async function runAsStandby(init: RunAsStandbyInit): Promise<RestoredNode> {
  await assertEmptyFolder(init.dataDirectory)
  let last = ''
  const tell = (news: string): void => {
    if (news !== last) init.tell(news)
    last = news
  }
  for (;;) {
    try {
      const appointment = await pollFor(init)
      if (appointment !== undefined) return await standByFor(appointment, { ...init, tell })
      tell('no standby is appointed yet. On the node’s machine, run: askee recovery appoint')
    } catch (error) {
      init.signal.throwIfAborted()
      if (errorCode(error) === 'agent/restore-occupied') throw error
      tell(`still standing by: ${errorText(error)}`)
    }
    await systemTimers.sleep(RETRY_AFTER, init.signal)
  }
}

async function pollFor({ places, key }: RunAsStandbyInit): Promise<FailoverAppointment | undefined> {
  const visited = await connectToBackupTargets(places, key)
  try {
    return await findAppointment(visited.places, createBackupCipher(key, systemRandom))
  } finally {
    await visited.close()
  }
}

async function standByFor(appointment: FailoverAppointment, init: RunAsStandbyInit): Promise<RestoredNode> {
  const { key, name, signal, tell } = init
  const sealing = createBackupCipher(key, systemRandom)
  const visited = await connectToBackupTargets(appointment.places, key)
  const show = async (): Promise<void> => {
    const presence = { name, at: systemClock.now() }
    const left = await Promise.allSettled(
      visited.places.map((target) => writeHeartbeat(target, sealing, presence)),
    )
    const failed = left.filter((one) => one.status === 'rejected')
    const terms = { lease: appointment.lease, places: left.length }
    tell(
      isMajority(left.length - failed.length, terms)
        ? 'standing by'
        : `this machine cannot take over, because it cannot write to ${failed.length} of ${left.length} places: ${errorText(failed[0]?.reason)}`,
    )
  }
  const endShowing = systemTimers.every(PRESENCE_PERIOD, show)
  try {
    void show()
    const contest = {
      appointment,
      places: visited.places,
      sealing,
      awake: timeSinceBoot,
      timers: systemTimers,
      signal,
    }
    await awaitLeaseExpiry(contest)
    endShowing()
    tell('the node is silent: restoring its newest backup')
    const restored = await restoreNode({ ...init, appointment })
    try {
      await takeOver(init, appointment, visited)
      return restored
    } catch (error) {
      // This machine did not get the lease, so its copy must not remain.
      eraseData(resolve(init.dataDirectory))
      throw error
    }
  } finally {
    endShowing()
    await visited.close()
  }
}

/** Acquires the lease, and stores it in the data directory for the agent that starts next. */
async function takeOver(
  { dataDirectory, deviceKey, key, signal }: RunAsStandbyInit,
  appointment: FailoverAppointment,
  { places }: BackupTargetConnections,
): Promise<void> {
  const paths = agentPaths(dataDirectory, 'control.sock')
  const secrets = await openSecrets(deviceKey, paths, systemRandom)
  try {
    const base = { paths, secrets, random: systemRandom, logger: silentLogger }
    const kept = openBackupStateFile(base).read()
    if (kept === undefined || kept === 'damaged')
      throw new AskeeError('recovery/damaged', 'nothing was restored')
    const sealing = createBackupCipher(key, systemRandom)
    const contest = { appointment, places, sealing, awake: timeSinceBoot, timers: systemTimers, signal }
    const at = (await acquireLease(contest, kept.machine)) - appointment.lease
    const boot = bootId()
    const renewed = boot === undefined ? null : { at, boot, machine: kept.machine.id }
    openLeaseFile(base).write({ appointment, renewed, isOver: false })
  } finally {
    await secrets.deviceKey.close()
  }
}
