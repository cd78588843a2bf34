import { existsSync, rmSync, writeFileSync } from 'node:fs'
import type { RecoveryStatusView } from '@askee/client'
import { AskeeError, errorCode, errorText, type Mesh, type Milliseconds, type Timestamp } from '@askee/core'
import { type NodeContext, RECOVERY_KEY_SECRET_NAME } from '@askee/data-directory'
import type { Identity } from '@askee/keys'
import {
  type FailoverAppointment,
  readHeartbeat,
  readLeaseRecord,
  type StandbyHeartbeat,
  writeLeaseRecord,
  writeStandbyDismissal,
} from '../control-records.ts'
import { acquireLease, findAppointment } from '../election.ts'
import type { DataDirectoryIdentity } from '../generation.ts'
import { isMajority, type LeaseTerms, renewedLeaseExpiry } from '../lease.ts'
import { getTargetNodeId } from '../peer-target.ts'
import { createBackupCipher } from '../sealing.ts'
import type { BackupTarget } from '../target.ts'
import {
  openBackupStateFile,
  readIfIntact,
  supersededDataDirectoryError,
  waitingForLeaseError,
} from './backup-state.ts'
import { bootId, type LeaseState, openLeaseFile, timeSinceBoot } from './lease-file.ts'
import {
  type BackupTargetConnections,
  connectToBackupTargets,
  openBackupTarget,
  withBackupTargets,
} from './targets.ts'

/**
 * Decides whether this machine is the primary. If no standby is appointed, this machine always is the primary. Otherwise this
 * machine must keep renewing its lease on a majority of the backup targets, or the standby takes over.
 */
export interface LeaderLease {
  /** The node's identity, wrapped so that it refuses to sign while this machine does not hold the lease. */
  readonly identity: Identity
  /**
   * Resolves when this machine is the primary. After a reboot, regaining the lease takes two to three lease periods.
   * @throws AskeeError `agent/superseded`
   */
  begin(signal?: AbortSignal): Promise<void>
  /**
   * Records a standby appointment on the backup targets, and starts renewing the lease.
   * @throws AskeeError `recovery/place` if no majority of the targets is reachable
   */
  appoint(appointment: FailoverAppointment): Promise<void>
  /** Adds the agent's mesh as a second way to reach the peers that serve as backup targets. */
  reachBy(mesh: Mesh): void
  /**
   * Ends the standby appointment, so that no standby takes over.
   * @throws AskeeError `recovery/no-standby`, `recovery/place`
   */
  dismiss(): Promise<void>
  /** Dismisses any old standby appointment that `target` still records, so that no standby takes over under that appointment. */
  clear(target: BackupTarget): Promise<void>
  view(): RecoveryStatusView['standby']
  close(): Promise<void>
}

interface ActiveLease {
  readonly appointment: FailoverAppointment
  readonly machine: DataDirectoryIdentity
  readonly targets: BackupTargetConnections
  readonly stopTicking: () => void
}

/** How long to wait before trying again to reach the backup targets on which the standby appointment is stored. */
const RETRY_PERIOD: Milliseconds = 60_000

const NONE: LeaseState = { appointment: null, renewed: null, isOver: false }

const termsOf = ({ lease, places }: FailoverAppointment): LeaseTerms => ({ lease, places: places.length })

/**
 * Opens the lease that makes this machine the primary.
 * @param end stops the agent. It is called when the lease has expired, because another machine may then be the primary.
 */
export function openLeaderLease(base: NodeContext, end: () => void): LeaderLease {
  const { paths, secrets, clock, timers, random, logger } = base
  const { node, keyStore } = secrets
  const file = openLeaseFile(base)
  const problems = new Map<string, string>()
  const renewing = new Set<BackupTarget>()
  let active: ActiveLease | null = null
  let until: Milliseconds = Number.POSITIVE_INFINITY
  let nextRenewal = 0
  let seen: StandbyHeartbeat | null = null
  let hasEnded = false
  let lastProblem = ''
  const closed = new AbortController()
  let mesh: Mesh | undefined

  const recoveryKey = () => keyStore.identity(RECOVERY_KEY_SECRET_NAME)
  const sealingOf = async () => createBackupCipher(await recoveryKey(), random)
  const readBackupState = () => {
    const stored = readIfIntact(openBackupStateFile(base))
    if (stored !== undefined) return stored
    throw new AskeeError(
      'recovery/place',
      'the file that says where the backups are is damaged. Once the agent runs, name the places again: askee recovery use PLACE',
    )
  }

  const isPrimary = (): boolean => {
    // Without a standby, avoid the system call.
    if (until === Number.POSITIVE_INFINITY || timeSinceBoot() < until) return true
    if (!hasEnded) {
      hasEnded = true
      logger.error(
        { places: Object.fromEntries(problems) },
        'the leader lease was not renewed in time at most backup targets. The standby may take over, so this computer stops working until that is settled',
      )
      end()
    }
    return false
  }

  const renew = async (target: BackupTarget, at: number, sent: Milliseconds, count: () => number) => {
    if (active === null || renewing.has(target)) return
    const { appointment, machine } = active
    renewing.add(target)
    try {
      const sealing = await sealingOf()
      const record = { appointment, at, machine, isNode: true }
      await writeLeaseRecord(target, sealing, record).catch(async (error: unknown) => {
        // Only the agent's own mesh can find a peer whose address has changed.
        if (mesh === undefined || getTargetNodeId(target.name) === undefined) throw error
        const key = await recoveryKey()
        await writeLeaseRecord(openBackupTarget(target.name, key, { mesh, clock, timers }), sealing, record)
      })
      // The appointment was replaced meanwhile, possibly with another lease period.
      if (active?.appointment !== appointment) return
      until = renewedLeaseExpiry(termsOf(appointment), until, { sent, taken: count(), now: timeSinceBoot() })
      problems.delete(target.name)
      const heartbeat = await readHeartbeat(target, sealing)
      // An older heartbeat is this machine's own, from when it was the standby.
      if (heartbeat !== undefined && heartbeat.at > (seen?.at ?? machine.since)) seen = heartbeat
    } catch (error) {
      problems.set(target.name, errorText(error))
    } finally {
      renewing.delete(target)
    }
  }
  const tick = (): void => {
    const now = timeSinceBoot()
    if (active === null || !isPrimary() || now < nextRenewal) return
    nextRenewal = now + active.appointment.lease / 5
    let taken = 0
    for (const [at, target] of active.targets.places.entries()) void renew(target, at, now, () => ++taken)
  }
  const activate = (appointment: FailoverAppointment, targets: BackupTargetConnections, to: Milliseconds) => {
    until = to
    nextRenewal = 0
    const stopTicking = timers.every(appointment.lease / 20, tick)
    active = { appointment, machine: readBackupState().machine, targets, stopTicking }
    tick()
  }
  const deactivate = async (): Promise<void> => {
    active?.stopTicking()
    await active?.targets.close()
    active = null
  }
  /** Dismisses `ended`, or else the appointment that each target records. Returns on how many targets that succeeded. */
  const dismissAt = async (targets: readonly BackupTarget[], ended?: FailoverAppointment) => {
    const sealing = await sealingOf()
    const outcome = await Promise.allSettled(
      targets.map(async (target) => {
        const known = (await readLeaseRecord(target, sealing))?.word?.appointment
        // A target stores one dismissal. Do not overwrite that of a later appointment.
        if (ended !== undefined && known !== undefined && known.at > ended.at) return
        await writeStandbyDismissal(target, sealing, (ended ?? known)?.id ?? 'none')
      }),
    )
    const failed = outcome.find((one) => one.status === 'rejected')
    const problem = failed === undefined ? '' : errorText(failed.reason)
    if (problem !== '' && problem !== lastProblem)
      logger.warn({ error: problem }, 'a dismissal could not be written to a backup target')
    lastProblem = problem
    return outcome.filter(({ status }) => status === 'fulfilled').length
  }
  /** Writes the dismissal until a majority of the targets has it. Otherwise a standby could take over from a running machine. */
  const publishDismissal = async (appointment: FailoverAppointment, targets: BackupTargetConnections) => {
    try {
      file.write({ appointment, renewed: null, isOver: true })
      while (!isMajority(await dismissAt(targets.places, appointment), termsOf(appointment))) {
        await timers.sleep(appointment.lease, closed.signal)
      }
      // After `close`, the data directory may belong to the next agent, which repeats the dismissal.
      if (active === null && !closed.signal.aborted) file.write(NONE)
    } catch (error) {
      if (!closed.signal.aborted)
        logger.warn({ error: errorText(error) }, 'a standby may not know that it was dismissed')
    } finally {
      await targets.close()
    }
  }
  const noMajority = (): AskeeError =>
    new AskeeError('recovery/place', 'most of the places with backups cannot be reached: see the agent log')

  /**
   * Returns the current appointment. If the local lease file is damaged, the appointment is read from the backup targets.
   * @throws AskeeError if the appointment cannot be determined
   */
  const readAppointment = async (): Promise<FailoverAppointment | null> => {
    const stored = file.read()
    if (stored === undefined || (stored !== 'damaged' && (stored.isOver || stored.appointment === null)))
      return stored?.appointment ?? null
    // Needed in any case, because it also holds this machine's ID.
    const { places } = readBackupState()
    if (stored !== 'damaged') return stored.appointment
    const names = places.map(({ place }) => place)
    return withBackupTargets(names, await recoveryKey(), async (targets) => {
      const sealing = await sealingOf()
      const records = await Promise.allSettled(targets.map((target) => readLeaseRecord(target, sealing)))
      const found = records.filter((one) => one.status === 'fulfilled' && one.value !== undefined)
      // An unmounted target has no record, and one that was offline has an old one. The appointment covers all targets, or all
      // but one.
      if (2 * found.length < records.length) throw noMajority()
      return (await findAppointment(targets, sealing)) ?? null
    })
  }
  /** Resolves with the result of `wait`, or with undefined as soon as the user confirms that no standby is running. */
  const waitUnlessOverridden = async <T>(wait: (signal: AbortSignal) => Promise<T>, signal?: AbortSignal) => {
    const outcome = new AbortController()
    // A confirmation from before this wait does not count.
    rmSync(paths.alone, { force: true })
    const stopPolling = timers.every(1000, () => {
      if (existsSync(paths.alone)) outcome.abort()
    })
    writeFileSync(paths.unsure, '')
    try {
      return await wait(signal === undefined ? outcome.signal : AbortSignal.any([signal, outcome.signal]))
    } catch (error) {
      if (!outcome.signal.aborted) throw error
      return undefined
    } finally {
      stopPolling()
      rmSync(paths.unsure, { force: true })
    }
  }
  /** Like `readAppointment`, but waits until the appointment can be read, because a standby may have taken over. */
  const awaitAppointment = async (signal: AbortSignal | undefined): Promise<FailoverAppointment | null> => {
    try {
      return await readAppointment()
    } catch (error) {
      logger.error({ error: errorText(error) }, waitingForLeaseError(paths.directory).message)
    }
    const found = await waitUnlessOverridden(async (ended) => {
      for (;;) {
        await timers.sleep(RETRY_PERIOD, ended)
        const again = await readAppointment().catch(() => undefined)
        if (again !== undefined) return again
      }
    }, signal)
    if (found !== undefined) return found
    const stored = readIfIntact(file)
    file.write(stored === undefined ? NONE : { ...stored, isOver: true })
    rmSync(paths.alone, { force: true })
    return readAppointment()
  }
  /** Competes for the lease until this machine holds it. Returns the time at which the lease expires. */
  const reacquire = async (
    appointment: FailoverAppointment,
    { places }: BackupTargetConnections,
    signal: AbortSignal | undefined,
  ): Promise<Milliseconds> => {
    const stored = readBackupState()
    const sealing = await sealingOf()
    const minutes = Math.ceil((2.6 * appointment.lease) / 60_000)
    logger.warn({ minutes }, waitingForLeaseError(paths.directory).message)
    const until = await waitUnlessOverridden(async (ended) => {
      try {
        const contest = { appointment, places, sealing, awake: timeSinceBoot, timers, signal: ended }
        return await acquireLease(contest, stored.machine)
      } catch (error) {
        if (errorCode(error) === 'recovery/dismissed') return Number.POSITIVE_INFINITY
        if (errorCode(error) !== 'recovery/elsewhere') throw error
        const { since } = (error as AskeeError<string, { since: Timestamp }>).details
        openBackupStateFile(base).write({ ...stored, superseded: since })
        throw supersededDataDirectoryError(paths.directory, since)
      }
    }, signal)
    return until ?? Number.POSITIVE_INFINITY
  }

  const dismiss = async (): Promise<void> => {
    if (active === null) throw new AskeeError('recovery/no-standby', 'no standby is appointed')
    const { targets, appointment } = active
    const dismissed = await dismissAt(targets.places, appointment)
    if (!isMajority(dismissed, termsOf(appointment)) || !isPrimary()) throw noMajority()
    until = Number.POSITIVE_INFINITY
    await deactivate()
    file.write(NONE)
  }

  return {
    identity: {
      ...node,
      sign(message) {
        const refuse = (): never => {
          throw new AskeeError('agent/not-the-node', 'another computer may run this agent now')
        }
        if (!isPrimary()) refuse()
        const signature = node.sign(message)
        // Check again, because the machine may have slept while signing.
        return isPrimary() ? signature : refuse()
      },
    },
    async begin(signal) {
      const appointment = await awaitAppointment(signal)
      if (appointment === null) return
      const { renewed, isOver } = readIfIntact(file) ?? NONE
      const targets = await connectToBackupTargets(appointment.places, await recoveryKey())
      if (isOver) return void publishDismissal(appointment, targets)
      try {
        const isSame = renewed?.boot === bootId() && renewed?.machine === readBackupState().machine.id
        // A restarted container may reset its uptime and keep the same boot ID.
        const isPast = renewed !== null && renewed.at <= timeSinceBoot()
        const rest = isSame && isPast ? renewed.at + appointment.lease : 0
        const to = rest > timeSinceBoot() ? rest : await reacquire(appointment, targets, signal)
        if (to !== Number.POSITIVE_INFINITY) return activate(appointment, targets, to)
        void publishDismissal(appointment, targets)
        rmSync(paths.alone, { force: true })
      } catch (error) {
        await targets.close()
        throw error
      }
    },
    async appoint(appointment) {
      // Dismiss the old appointment first, or its standby would keep watching the old targets.
      if (active !== null) await dismiss()
      const targets = await connectToBackupTargets(appointment.places, await recoveryKey())
      // This tests write access, and stops a standby from following an earlier appointment until the new one is written.
      if (!isMajority(await dismissAt(targets.places), termsOf(appointment))) {
        await targets.close()
        throw noMajority()
      }
      file.write({ appointment, renewed: null, isOver: false })
      activate(appointment, targets, timeSinceBoot() + appointment.lease)
    },
    reachBy(own) {
      mesh = own
    },
    dismiss,
    async clear(target) {
      if (active !== null) return
      // The target may be unreachable, or may not support standbys.
      const found = await readLeaseRecord(target, await sealingOf()).catch(() => undefined)
      if (found !== undefined) await dismissAt([target])
    },
    view: () => active && { places: [...active.appointment.places], leaseMs: active.appointment.lease, seen },
    async close() {
      closed.abort()
      const boot = bootId()
      if (active !== null && boot !== undefined && timeSinceBoot() < until) {
        const { appointment } = active
        const renewed = { at: until - appointment.lease, boot, machine: active.machine.id }
        file.write({ appointment, renewed, isOver: false })
      }
      await deactivate()
    },
  }
}
