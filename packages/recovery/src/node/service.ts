import { realpath, rm } from 'node:fs/promises'
import type { AuditLog } from '@askee/audit'
import type { RecoveryStatusView } from '@askee/client'
import {
  AskeeError,
  errorCode,
  errorText,
  type Mesh,
  type Milliseconds,
  SerialQueue,
  type Startable,
  shellQuote,
  type Timestamp,
  toHex,
} from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { type NodeContext, RECOVERY_KEY_SECRET_NAME } from '@askee/data-directory'
import { encodePaperKey, type Identity } from '@askee/keys'
import type { Requester } from '@askee/requester'
import { assertNotSuperseded, createBackupCipher, getTargetNodeId, writeGeneration } from '../index.ts'
import { listBackupAlarms, listStandbyAlarms } from './alarms.ts'
import {
  type BackupTargetState,
  initialBackupState,
  initialTargetState,
  MAX_BACKUP_TARGETS,
  openBackupStateFile,
  supersededDataDirectoryError,
} from './backup-state.ts'
import { runRestoreDrill } from './drill.ts'
import { backUpSecrets } from './key-backup.ts'
import type { LeaderLease } from './leader-lease.ts'
import { type SnapshotComponents, takeSnapshot } from './snapshot.ts'
import { openBackupTarget } from './targets.ts'

/** Backs up this agent's data to its backup targets, and verifies those backups. */
export interface BackupService extends Startable {
  view(): Pick<RecoveryStatusView, 'places' | 'alarms' | 'standby'>
  /** Returns the recovery key in its paper form, and records that in the audit log. */
  paperKey(): Promise<string>
  /**
   * Adds a backup target and makes the first backup to it.
   * @throws AskeeError `recovery/place` if the target is unusable or the first backup fails. A failed backup is retried later.
   */
  use(target: string): Promise<void>
  /**
   * Removes a target from the list of backup targets.
   * @throws AskeeError `recovery/unknown-place`
   */
  forget(target: string): Promise<void>
  /** Backs up to every target. `view` reports the results. */
  backUp(): Promise<void>
  /**
   * Appoints a standby. The standby takes over automatically once this machine has been cut off from a majority of the backup
   * targets for `leaseMs`.
   * @throws AskeeError `recovery/place`
   */
  appointStandby(leaseMs: Milliseconds): Promise<void>
  /**
   * Ends the standby appointment, so that no standby takes over.
   * @throws AskeeError `recovery/no-standby`, `recovery/place`
   */
  dismissStandby(): Promise<void>
  /** Tests a restore from every target. `view` reports the results. */
  drill(): Promise<void>
}

type AuditDetails = Record<string, string | number | null>

/** The interval for checking whether a backup or drill is due, and whether the node was restored on another machine. */
const POLL_INTERVAL: Milliseconds = 300_000
/** How long changes of admission are collected before they are backed up. */
const ADMISSION_BACKUP_DELAY: Milliseconds = 5000

/**
 * Opens the backup service, which backs up nothing until it is started.
 * @param end stops the agent. It is called when the service learns that the node was restored on another machine.
 * @throws AskeeError `agent/superseded` if the node is already known to have been restored on another machine
 */
export function openBackupService(
  base: NodeContext,
  { audit, blocks, results }: Pick<SnapshotComponents, 'blocks' | 'results'> & { readonly audit: AuditLog },
  requester: Pick<Requester, 'needs' | 'list'> & {
    readonly admission?: Pick<Requester['admission'], 'onChange'>
  },
  mesh: Mesh,
  leaderLease: Pick<LeaderLease, 'appoint' | 'clear' | 'dismiss' | 'view'>,
  end: () => void,
): BackupService {
  const { paths, secrets, clock, timers, random, logger } = base
  const { keyStore, sealing, node } = secrets
  const file = openBackupStateFile(base)
  const read = file.read()
  let state = read === undefined || read === 'damaged' ? initialBackupState(random, clock.now()) : read
  if (state.superseded !== null) throw supersededDataDirectoryError(paths.directory, state.superseded)
  let stopping = new AbortController()
  let stopPolling = (): void => {}
  const queue = new SerialQueue()
  /** When each reachable target last rejected a backup. */
  const refused = new Map<string, Timestamp>()

  const recoveryKey = () => keyStore.identity(RECOVERY_KEY_SECRET_NAME)
  const save = (changes: Partial<typeof state>): void => {
    state = { ...state, ...changes }
    file.write(state)
  }
  const updateTarget = (target: string, changes: Partial<BackupTargetState>): void =>
    save({ places: state.places.map((one) => (one.place === target ? { ...one, ...changes } : one)) })
  const logEvent = (action: `recovery.${string}`, problem: string | null, details: AuditDetails = {}) => {
    const content = problem === null ? details : { ...details, problem: problem.slice(0, 1000) }
    return audit.append({ action, subject: 'system', outcome: problem === null ? 'done' : 'failed', content })
  }
  /**
   * Runs an operation on a backup target.
   * @returns the error message, or null on success
   * @throws if the agent is stopping or was superseded
   */
  const attempt = async (place: string, work: () => Promise<void>): Promise<string | null> => {
    try {
      await work()
      return null
    } catch (error) {
      stopping.signal.throwIfAborted()
      if (errorCode(error) === 'recovery/elsewhere') {
        const { since } = (error as AskeeError<string, { since: Timestamp }>).details
        save({ superseded: since })
        logger.error({ place }, supersededDataDirectoryError(paths.directory, since).message)
        end()
        throw error
      }
      logger.warn({ place, error: errorText(error) }, 'a backup failed')
      return error instanceof AskeeError ? error.message : 'see the agent log'
    }
  }
  const openTarget = (target: string, key: Identity) =>
    openBackupTarget(target, key, { mesh, clock, timers }, stopping.signal)
  const targetContext = (target: string, key: Identity) => ({
    place: openTarget(target, key),
    sealing: createBackupCipher(key, random),
    machine: state.machine,
  })

  /** Probes the targets, and returns their states with `problem` set to the error found, or to null. */
  const checkTargets = async (targets: readonly BackupTargetState[]): Promise<BackupTargetState[]> => {
    const checked: BackupTargetState[] = []
    for (const one of targets) {
      const key = await recoveryKey()
      const problem = await attempt(one.place, async () => {
        const newest = await assertNotSuperseded(targetContext(one.place, key))
        const isFolder = getTargetNodeId(one.place) === undefined
        if (newest === undefined && one.last !== null && isFolder) throw notMounted(one.place)
      })
      checked.push({ ...one, problem })
    }
    return checked
  }
  const record = async (place: string, changes: Partial<BackupTargetState> & { problem: string | null }) => {
    const before = state.places.find((one) => one.place === place)?.problem
    // Log a persistent problem, such as an unplugged disk, only once.
    const isKnown = changes.problem !== null && changes.problem === before
    if (isKnown && changes.last === undefined) return
    updateTarget(place, changes)
    if (!isKnown) await logEvent('recovery.backed-up', changes.problem, { place })
  }
  /** Backs up to the usable targets, and records the problems of the others. */
  const backUpTo = async (checked: readonly BackupTargetState[]): Promise<void> => {
    for (const { place, problem } of checked) if (problem !== null) await record(place, { problem })
    const usable = checked.filter(({ problem }) => problem === null)
    if (usable.length === 0) return
    const key = await recoveryKey()
    const at = Math.floor(clock.now())
    const backUpKeys = () => backUpSecrets(keyStore, sealing.key, encodePaperKey(key))
    const snapshot = await takeSnapshot({
      paths,
      key: sealing.key,
      requester,
      blocks,
      results,
      timers,
      backUpKeys,
    })
    try {
      for (const { place, last: before } of usable) {
        let last = before
        const problem = await attempt(place, async () => {
          const about = { ...targetContext(place, key), at, node: node.id, signal: stopping.signal }
          const { unreadable, ...written } = await writeGeneration({ ...about, sources: snapshot.sources })
          last = written
          if (unreadable !== undefined) throw unreadable
        })
        if (problem === null) refused.delete(place)
        else refused.set(place, clock.now())
        await record(place, { last, problem })
      }
    } finally {
      snapshot.release()
    }
  }

  const drillFrom = async ({ place, last }: BackupTargetState): Promise<void> => {
    const key = await recoveryKey()
    const report = await runRestoreDrill({ key, place, directory: paths.drill }, stopping.signal)
    const { backup, damaged } = report
    const isOld = backup !== null && last !== null && backup < last.at
    const problem = isOld ? 'it gives back an older backup than it was given' : report.problem
    updateTarget(place, { drill: { at: clock.now(), problem } })
    await logEvent('recovery.drilled', problem, { place, backup, damaged: damaged.length })
    if (damaged.length === 0) return
    // Delete the damaged pieces, because a backup skips pieces that exist.
    await openTarget(place, key).remove(damaged)
    await backUpTo(await checkTargets(state.places.filter((one) => one.place === place)))
  }
  const drillAll = async (which: (target: BackupTargetState) => boolean): Promise<void> => {
    try {
      for (const target of state.places.filter(which)) await drillFrom(target)
    } finally {
      await rm(paths.drill, { recursive: true, force: true })
    }
  }

  let admissionChangedAt = Number.NEGATIVE_INFINITY
  let cancelSoon: (() => void) | undefined
  /** A restored node or a standby must not readmit a removed volunteer, so each change of admission is backed up soon. */
  const backUpSoon = (): void => {
    admissionChangedAt = clock.now()
    if (state.places.length === 0) return
    cancelSoon ??= timers.after(ADMISSION_BACKUP_DELAY, () => {
      cancelSoon = undefined
      poll()
    })
  }

  const hasElapsed = (at: Timestamp | undefined, period: Milliseconds): boolean =>
    at === undefined || Math.abs(clock.now() - at) >= period
  const runDueWork = async (): Promise<void> => {
    const checked = await checkTargets(state.places)
    const reachable = checked.filter(({ problem }) => problem === null)
    // Back up more often while campaigns run: there is more to lose, and a standby resumes from the last backup.
    const busy = leaderLease.view() === null ? HOUR : POLL_INTERVAL
    const period = requester.list('running').length > 0 ? busy : DAY
    const isDue = ({ last }: BackupTargetState): boolean =>
      hasElapsed(last?.at, period) || (last?.at ?? 0) <= admissionChangedAt
    const accepting = reachable.filter(({ place }) => hasElapsed(refused.get(place), HOUR))
    const unreachable = checked.filter((one) => one.problem !== null && isDue(one))
    // Back up to all targets together, so that each can replace another.
    await backUpTo([...unreachable, ...(accepting.some(isDue) ? accepting : [])])
    await drillAll(
      ({ place, last, drill: past }) =>
        last !== null &&
        reachable.some((one) => one.place === place) &&
        hasElapsed(past?.at, past?.problem === null ? 7 * DAY : DAY),
    )
  }
  const poll = (): void => {
    queue.run(runDueWork).catch((error: unknown) => {
      if (!stopping.signal.aborted)
        logger.warn({ error: errorText(error) }, 'the maintenance of backups failed')
    })
  }

  return {
    view: () => ({
      places: state.places.map(({ since: _, ...place }) => place),
      alarms: [
        ...(read === 'damaged' && state.places.length === 0
          ? ['where the backups are cannot be read any more: name the places again']
          : []),
        ...listBackupAlarms(state, clock.now()),
        ...listStandbyAlarms(leaderLease.view(), clock.now()),
      ],
      standby: leaderLease.view(),
    }),
    async paperKey() {
      await logEvent('recovery.key-shown', null)
      return encodePaperKey(await recoveryKey())
    },
    use: (named) =>
      queue.run(async () => {
        const place = await knownSpelling(named, state.places)
        if (getTargetNodeId(place) === place) {
          throw placeError(
            'by its ID alone a new computer could not find it. Name its address, which askee recovery keep-for prints there',
          )
        }
        const others = state.places.filter((one) => one.place !== place)
        if (others.length >= MAX_BACKUP_TARGETS)
          throw placeError(`there are ${MAX_BACKUP_TARGETS} places already: forget one first`)
        const checked = await checkTargets([initialTargetState(place, clock.now())])
        for (const { problem } of checked) if (problem !== null) throw placeError(problem)
        // Save the target before the first backup, which may take days, so that a retry resumes it.
        save({ places: [...others, ...checked] })
        await logEvent('recovery.place-used', null, { place })
        await leaderLease.clear(openTarget(place, await recoveryKey()))
        await backUpTo(checked)
        const used = state.places.find((one) => one.place === place)
        if (used?.last === null) throw placeError(`${used.problem}. It is tried again every hour`)
      }),
    forget: (named) =>
      queue.run(async () => {
        const place = await knownSpelling(named, state.places)
        if (!state.places.some((one) => one.place === place)) {
          throw new AskeeError('recovery/unknown-place', `nothing is backed up to ${place}`)
        }
        if (leaderLease.view()?.places.includes(place) === true) {
          throw placeError('the standby watches this place. First dismiss it: askee recovery dismiss')
        }
        save({ places: state.places.filter((one) => one.place !== place) })
        await logEvent('recovery.place-forgotten', null, { place })
      }),
    appointStandby: (leaseMs) =>
      queue.run(async () => {
        const all = state.places.filter(({ last }) => last !== null).map(({ place }) => place)
        // Use an odd number: a majority of two needs both, which is less available than one.
        const places = all.slice(0, all.length - ((all.length + 1) % 2))
        if (places.length === 0) {
          throw placeError(
            'a standby needs a place with a backup. First name one that both computers reach: askee recovery use PLACE',
          )
        }
        await leaderLease.appoint({ id: toHex(random.bytes(16)), at: clock.now(), lease: leaseMs, places })
        await logEvent('recovery.standby-appointed', null, { places: places.length, leaseMs })
        // Put the appointment into every backup, so that a manual restore from any target also competes for the lease.
        await backUpTo(await checkTargets(state.places))
      }),
    dismissStandby: () =>
      queue.run(async () => {
        await leaderLease.dismiss()
        await logEvent('recovery.standby-dismissed', null)
      }),
    backUp: () => queue.run(async () => backUpTo(await checkTargets(state.places))),
    drill: () => queue.run(() => drillAll(() => true)),
    async start() {
      stopping = new AbortController()
      const closers = [timers.every(POLL_INTERVAL, poll), requester.admission?.onChange(backUpSoon)]
      stopPolling = () => {
        for (const close of [...closers, cancelSoon]) close?.()
        cancelSoon = undefined
      }
      // After a restore, the first backup marks this machine as the node's current one.
      poll()
    },
    async stop() {
      stopPolling()
      stopping.abort(new AskeeError('recovery/stopped', 'the agent stops'))
      await queue.settled()
    },
  }
}

/**
 * Returns the path under which the folder `target` is already a backup target, or else `target` itself. This keeps a folder with
 * two paths from counting twice.
 */
async function knownSpelling(target: string, known: readonly BackupTargetState[]): Promise<string> {
  const names = known.map((one) => one.place)
  if (names.includes(target) || getTargetNodeId(target) !== undefined) return target
  const resolved = (path: string): Promise<string> => realpath(path).catch(() => path)
  const targets = await Promise.all(names.map(resolved))
  return names[targets.indexOf(await resolved(target))] ?? target
}

/** Creates the error for a backup folder whose disk is not mounted. Writing there would fill the disk that is being backed up. */
function notMounted(folder: string): AskeeError {
  return placeError(
    `${folder} held backups and holds none now. Is the disk mounted? To begin anew there: askee recovery use ${shellQuote(folder)}`,
  )
}

function placeError(message: string): AskeeError {
  return new AskeeError('recovery/place', message)
}
