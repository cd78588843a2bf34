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
import { writeHeartbeat } from '../control-records.ts'
import { acquireLease, awaitLeaseExpiry, type ElectionInit, findAppointment } from '../election.ts'
import { isMajority } from '../lease.ts'
import { createBackupCipher } from '../sealing.ts'
import { openBackupStateFile, readIfIntact } from './backup-state.ts'
import { bootId, openLeaseFile, timeSinceBoot } from './lease-file.ts'
import { assertEmptyFolder, type RestoredNode, type RestoreNodeInit, restoreNode } from './restore.ts'
import { withBackupTargets } from './targets.ts'

export interface RunAsStandbyInit extends Omit<RestoreNodeInit, 'appointment'> {
  /** This machine's name, which is shown on the primary. */
  readonly name: string
  readonly signal: AbortSignal
  /** Receives a message whenever the status changes. */
  readonly tell: (news: string) => void
}

const HEARTBEAT_INTERVAL: Milliseconds = 300_000
const RETRY_AFTER: Milliseconds = 10_000

/**
 * Waits until the primary is gone, then restores the node on this machine. When the promise resolves, this machine holds the
 * lease, so the agent must start at once.
 * @throws AskeeError `agent/restore-occupied`, or `recovery/place` for an invalid target
 * @throws the abort reason if `signal` is aborted
 */
export async function runAsStandby(init: RunAsStandbyInit): Promise<RestoredNode> {
  await assertEmptyFolder(init.dataDirectory)
  const { key, signal } = init
  const sealing = createBackupCipher(key, systemRandom)
  let lastStatus = ''
  const report = (status: string): void => {
    if (status !== lastStatus) init.tell(status)
    lastStatus = status
  }
  for (;;) {
    try {
      const appointment = await withBackupTargets(init.places, key, (targets) =>
        findAppointment(targets, sealing),
      )
      if (appointment !== undefined) {
        const election = { appointment, sealing, awake: timeSinceBoot, timers: systemTimers, signal }
        return await withBackupTargets(appointment.places, key, (places) =>
          standBy({ ...init, tell: report }, { ...election, places }),
        )
      }
      report('no standby is appointed yet. On the agent’s computer, run: askee recovery appoint')
    } catch (error) {
      signal.throwIfAborted()
      if (errorCode(error) === 'agent/restore-occupied') throw error
      report(`still standing by: ${errorText(error)}`)
    }
    await systemTimers.sleep(RETRY_AFTER, signal)
  }
}

async function standBy(init: RunAsStandbyInit, election: ElectionInit): Promise<RestoredNode> {
  const { name, tell: report } = init
  const { appointment, places, sealing } = election
  const sendHeartbeat = async (): Promise<void> => {
    const heartbeat = { name, at: systemClock.now() }
    const writes = await Promise.allSettled(
      places.map((target) => writeHeartbeat(target, sealing, heartbeat)),
    )
    const failed = writes.filter((one) => one.status === 'rejected')
    report(
      isMajority(places.length - failed.length, { lease: appointment.lease, places: places.length })
        ? 'standing by'
        : `this computer cannot take over, because it cannot write to ${failed.length} of ${places.length} places: ${errorText(failed[0]?.reason)}`,
    )
  }
  const stopHeartbeats = systemTimers.every(HEARTBEAT_INTERVAL, sendHeartbeat)
  void sendHeartbeat()
  await awaitLeaseExpiry(election).finally(stopHeartbeats)
  report('the agent is silent: restoring its newest backup')
  const restored = await restoreNode({ ...init, appointment })
  try {
    await takeOver(init, election)
    return restored
  } catch (error) {
    // This machine did not get the lease, so its copy must not remain.
    eraseData(resolve(init.dataDirectory))
    throw error
  }
}

/** Acquires the lease, and stores it in the data directory for the agent that starts next. */
async function takeOver({ dataDirectory, deviceKey }: RunAsStandbyInit, election: ElectionInit) {
  const { appointment } = election
  const paths = agentPaths(dataDirectory, 'control.sock')
  const secrets = await openSecrets(deviceKey, paths, systemRandom)
  try {
    const base = { paths, secrets, random: systemRandom, logger: silentLogger }
    const machine = readIfIntact(openBackupStateFile(base))?.machine
    if (machine === undefined) throw new AskeeError('recovery/damaged', 'nothing was restored')
    const at = (await acquireLease(election, machine)) - appointment.lease
    const boot = bootId()
    const renewed = boot === undefined ? null : { at, boot, machine: machine.id }
    openLeaseFile(base).write({ appointment, renewed, isOver: false })
  } finally {
    await secrets.deviceKey.close()
  }
}
