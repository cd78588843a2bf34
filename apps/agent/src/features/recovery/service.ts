import { realpath, rm } from 'node:fs/promises'
import type { RecoveryView } from '@askee/client'
import type { Requester } from '@askee/compute'
import {
  AskeeError,
  errorCode,
  errorText,
  type Mesh,
  type Milliseconds,
  type Startable,
  shellWord,
  type Timestamp,
  toHex,
} from '@askee/core'
import { type Identity, keyForPaper } from '@askee/keys'
import { backupSealing, checkMachine, nodeOfPlace, writeGeneration } from '@askee/recovery'
import type { AgentContext } from '../../runtime/context.ts'
import type { AgentStores } from '../../runtime/stores.ts'
import { backupAlarms, standbyAlarms } from './alarms.ts'
import {
  backupStateFile,
  initialBackupState,
  initialTargetState,
  MAX_TARGETS,
  superseded,
  type TargetState,
} from './backup-state.ts'
import { drill } from './drill.ts'
import { backUpSecrets } from './key-backup.ts'
import type { LeaderLease } from './leader-lease.ts'
import { RECOVERY_KEY } from './recovery-key.ts'
import { takeSnapshot } from './snapshot.ts'
import { placeOf } from './targets.ts'

/** The copies of this agent's data at other places, and what opens them. */
export interface BackupService extends Startable {
  view(): Pick<RecoveryView, 'places' | 'alarms' | 'standby'>
  /** What opens the backups, for paper; written into the audit log. */
  paperKey(): Promise<string>
  /** @throws AskeeError `recovery/place` when it cannot be used, or when the first backup fails: that one is tried again */
  use(place: string): Promise<void>
  /** @throws AskeeError `recovery/unknown-place` */
  forget(place: string): Promise<void>
  /** Resolves when every place has had its turn; `view` says what came of it. */
  backUp(): Promise<void>
  /**
   * Lets another machine take this node over by itself, once this one did not reach most of the places for so long.
   * @throws AskeeError `recovery/place`
   */
  appointStandby(leaseMs: Milliseconds): Promise<void>
  /** @throws AskeeError `recovery/no-standby`, `recovery/place` */
  dismissStandby(): Promise<void>
  /** Tries from every place whether the node can be brought back; `view` says what came of it. */
  drill(): Promise<void>
}

/** How often it is looked whether something is due, and whether the node lives elsewhere now. */
const LOOK_PERIOD: Milliseconds = 300_000
const HOUR: Milliseconds = 3_600_000
const DAY: Milliseconds = 24 * HOUR

/**
 * Opens them; nothing is copied before they are started.
 * @param end the agent: called when the node was brought back on another machine
 * @throws AskeeError `agent/superseded` from then on
 */
export function openBackupService(
  base: AgentContext,
  { audit, blocks, results }: Pick<AgentStores, 'audit' | 'blocks' | 'results'>,
  requester: Pick<Requester, 'needs' | 'list'>,
  mesh: Mesh,
  leaderLease: Pick<LeaderLease, 'appoint' | 'clear' | 'dismiss' | 'view'>,
  end: () => void,
): BackupService {
  const { paths, secrets, clock, timers, random, logger } = base
  const { keyStore, sealing, node } = secrets
  const file = backupStateFile(base)
  const read = file.read()
  let kept = read === undefined || read === 'damaged' ? initialBackupState(random, clock.now()) : read
  if (kept.superseded !== null) throw superseded(paths.directory, kept.superseded)
  let stopping = new AbortController()
  let endLooking = (): void => {}
  let turn: Promise<unknown> = Promise.resolve()
  /** Places that were there and did not take a backup, and when. */
  const refused = new Map<string, Timestamp>()

  const keep = (news: Partial<typeof kept>): void => {
    kept = { ...kept, ...news }
    file.write(kept)
  }
  const set = (place: string, news: Partial<TargetState>): void =>
    keep({ places: kept.places.map((one) => (one.place === place ? { ...one, ...news } : one)) })
  const write = (
    action: `recovery.${string}`,
    problem: string | null,
    content: Record<string, string | number | null>,
  ) =>
    audit.append({
      action,
      subject: 'system',
      outcome: problem === null ? 'done' : 'failed',
      content: problem === null ? content : { ...content, problem: problem.slice(0, 1000) },
    })
  /** One thing at a time. */
  const inTurn = <T>(work: () => Promise<T>): Promise<T> => {
    const result = turn.then(work)
    turn = result.catch(() => undefined)
    return result
  }
  /** @returns in words why it failed. @throws when the agent stops, or must */
  const attempt = async (place: string, work: () => Promise<void>): Promise<string | null> => {
    try {
      await work()
      return null
    } catch (error) {
      stopping.signal.throwIfAborted()
      if (errorCode(error) === 'recovery/elsewhere') {
        const { since } = (error as AskeeError<string, { since: Timestamp }>).details
        keep({ superseded: since })
        logger.error({ place }, superseded(paths.directory, since).message)
        end()
        throw error
      }
      logger.warn({ place, error: errorText(error) }, 'a backup failed')
      return error instanceof AskeeError ? error.message : 'see the agent log'
    }
  }
  const aboutPlace = (place: string, key: Identity) => ({
    place: placeOf(place, key, { mesh, clock, timers }, stopping.signal),
    sealing: backupSealing(key, random),
    machine: kept.machine,
  })

  /** The same places, each with what is in the way there now. */
  const visit = async (places: readonly TargetState[]): Promise<TargetState[]> => {
    const visited: TargetState[] = []
    for (const one of places) {
      const key = await keyStore.identity(RECOVERY_KEY)
      const problem = await attempt(one.place, async () => {
        const newest = await checkMachine(aboutPlace(one.place, key))
        const isFolder = nodeOfPlace(one.place) === undefined
        if (newest === undefined && one.last !== null && isFolder) throw notMounted(one.place)
      })
      visited.push({ ...one, problem })
    }
    return visited
  }
  const record = async (place: string, news: Partial<TargetState> & Pick<TargetState, 'problem'>) => {
    const before = kept.places.find((one) => one.place === place)?.problem
    // A disk that is away for a week is one event.
    const isKnown = news.problem !== null && news.problem === before
    if (isKnown && news.last === undefined) return
    set(place, news)
    if (!isKnown) await write('recovery.backed-up', news.problem, { place })
  }
  /** Backs up to those that can be used, and notes why the others cannot. */
  const backUpTo = async (visited: readonly TargetState[]): Promise<void> => {
    for (const { place, problem } of visited) if (problem !== null) await record(place, { problem })
    const usable = visited.filter(({ problem }) => problem === null)
    if (usable.length === 0) return
    const key = await keyStore.identity(RECOVERY_KEY)
    const at = Math.floor(clock.now())
    const held = await takeSnapshot({
      paths,
      key: sealing.key,
      requester,
      blocks,
      results,
      timers,
      backUpKeys: () => backUpSecrets(keyStore, sealing.key, keyForPaper(key)),
    })
    try {
      for (const { place, last: before } of usable) {
        let last = before
        const problem = await attempt(place, async () => {
          const about = { ...aboutPlace(place, key), at, node: node.id, signal: stopping.signal }
          const { unreadable, ...written } = await writeGeneration({ ...about, sources: held.sources })
          last = written
          if (unreadable !== undefined) throw unreadable
        })
        if (problem === null) refused.delete(place)
        else refused.set(place, clock.now())
        await record(place, { last, problem })
      }
    } finally {
      held.release()
    }
  }

  const drillFrom = async ({ place, last }: TargetState): Promise<void> => {
    const key = await keyStore.identity(RECOVERY_KEY)
    const report = await drill({ key, place, directory: paths.drill }, stopping.signal)
    const isOld = report.backup !== null && last !== null && report.backup < last.at
    const problem = isOld ? 'it gives back an older backup than it was given' : report.problem
    set(place, { drill: { at: clock.now(), problem } })
    await write('recovery.drilled', problem, {
      place,
      backup: report.backup,
      damaged: report.damaged.length,
    })
    if (report.damaged.length === 0) return
    // What is there is not sent again.
    await placeOf(place, key, { mesh, clock, timers }, stopping.signal).remove(report.damaged)
    await backUpTo(await visit(kept.places.filter((one) => one.place === place)))
  }
  const drillAll = async (which: (place: TargetState) => boolean): Promise<void> => {
    try {
      for (const place of kept.places.filter(which)) await drillFrom(place)
    } finally {
      await rm(paths.drill, { recursive: true, force: true })
    }
  }

  const isOver = (at: Timestamp | undefined, period: Milliseconds): boolean =>
    at === undefined || Math.abs(clock.now() - at) >= period
  const look = (): void => {
    inTurn(async () => {
      const visited = await visit(kept.places)
      const there = visited.filter(({ problem }) => problem === null)
      // While own campaigns run there is more to lose, and a standby goes on from there.
      const busy = leaderLease.view() === null ? HOUR : LOOK_PERIOD
      const period = requester.list().some(({ state }) => state === 'running') ? busy : DAY
      const isDue = ({ last }: TargetState): boolean => isOver(last?.at, period)
      const willing = there.filter(({ place }) => isOver(refused.get(place), HOUR))
      const away = visited.filter((one) => one.problem !== null && isDue(one))
      // All at one time, so that each can stand in for another.
      await backUpTo([...away, ...(willing.some(isDue) ? willing : [])])
      await drillAll(
        ({ place, last, drill: past }) =>
          last !== null &&
          there.some((one) => one.place === place) &&
          isOver(past?.at, past?.problem === null ? 7 * DAY : DAY),
      )
    }).catch((error: unknown) => {
      if (!stopping.signal.aborted) logger.warn({ error: errorText(error) }, 'backups were not looked after')
    })
  }

  return {
    view: () => ({
      places: kept.places.map(({ since: _, ...place }) => place),
      alarms: [
        ...(read === 'damaged' && kept.places.length === 0
          ? ['where the backups are cannot be read any more: name the places again']
          : []),
        ...backupAlarms(kept, clock.now()),
        ...standbyAlarms(leaderLease.view(), clock.now()),
      ],
      standby: leaderLease.view(),
    }),
    async paperKey() {
      await write('recovery.key-shown', null, {})
      return keyForPaper(await keyStore.identity(RECOVERY_KEY))
    },
    use: (named) =>
      inTurn(async () => {
        const place = await knownSpelling(named, kept.places)
        const why =
          nodeOfPlace(place) === place
            ? 'by its id alone a new machine could not find it. Name its address, which askee recovery keep-for prints there'
            : kept.places.length >= MAX_TARGETS
              ? `there are ${MAX_TARGETS} places already: forget one first`
              : null
        if (why !== null) throw new AskeeError('recovery/place', why)
        const visited = await visit([initialTargetState(place, clock.now())])
        for (const { problem } of visited)
          if (problem !== null) throw new AskeeError('recovery/place', problem)
        // Before the first backup, which may take days: the next attempt goes on from what is there.
        keep({ places: [...kept.places.filter((one) => one.place !== place), ...visited] })
        await write('recovery.place-used', null, { place })
        await leaderLease.clear(aboutPlace(place, await keyStore.identity(RECOVERY_KEY)).place)
        await backUpTo(visited)
        const used = kept.places.find((one) => one.place === place)
        if (used?.last !== null) return
        throw new AskeeError('recovery/place', `${used.problem}. It is tried again every hour`)
      }),
    forget: (named) =>
      inTurn(async () => {
        const place = await knownSpelling(named, kept.places)
        if (!kept.places.some((one) => one.place === place)) {
          throw new AskeeError('recovery/unknown-place', `nothing is backed up to ${place}`)
        }
        if (leaderLease.view()?.places.includes(place) === true) {
          throw new AskeeError(
            'recovery/place',
            'the standby watches this place. First dismiss it: askee recovery dismiss',
          )
        }
        keep({ places: kept.places.filter((one) => one.place !== place) })
        await write('recovery.place-forgotten', null, { place })
      }),
    appointStandby: (leaseMs) =>
      inTurn(async () => {
        const all = kept.places.filter(({ last }) => last !== null).map(({ place }) => place)
        // Of two places both would be needed, which is worse than one.
        const places = all.slice(0, all.length - ((all.length + 1) % 2))
        if (places.length === 0) {
          throw new AskeeError(
            'recovery/place',
            'a standby needs a place with a backup. First name one that both machines reach: askee recovery use PLACE',
          )
        }
        await leaderLease.appoint({ id: toHex(random.bytes(16)), at: clock.now(), lease: leaseMs, places })
        await write('recovery.standby-appointed', null, { places: places.length, leaseMs })
        // Whoever restores it by hand, from whichever place, has to wait for the standby's turn, too.
        await backUpTo(await visit(kept.places))
      }),
    dismissStandby: () =>
      inTurn(async () => {
        await leaderLease.dismiss()
        await write('recovery.standby-dismissed', null, {})
      }),
    backUp: () => inTurn(async () => backUpTo(await visit(kept.places))),
    drill: () => inTurn(() => drillAll(() => true)),
    async start() {
      stopping = new AbortController()
      endLooking = timers.every(LOOK_PERIOD, look)
      // After a restore the first backup says that the node lives here now.
      look()
    },
    async stop() {
      endLooking()
      stopping.abort(new AskeeError('recovery/stopped', 'the agent stops'))
      await turn
    },
  }
}

/** The name under which a folder is already listed, if any. Listed twice, one disk would count as two backups. */
async function knownSpelling(place: string, known: readonly TargetState[]): Promise<string> {
  const names = known.map((one) => one.place)
  if (names.includes(place) || nodeOfPlace(place) !== undefined) return place
  const resolved = (path: string): Promise<string> => realpath(path).catch(() => path)
  const targets = await Promise.all(names.map(resolved))
  return names[targets.indexOf(await resolved(place))] ?? place
}

/** Its mount point is an empty folder of the disk that is backed up. */
function notMounted(folder: string): AskeeError {
  return new AskeeError(
    'recovery/place',
    `${folder} held backups and holds none now. Is the disk mounted? To begin anew there: askee recovery use ${shellWord(folder)}`,
  )
}
