import { existsSync, rmSync, writeFileSync } from 'node:fs'
import type { RecoveryView } from '@askee/client'
import { AskeeError, errorCode, errorText, type Mesh, type Milliseconds, type Timestamp } from '@askee/core'
import type { Identity } from '@askee/keys'
import {
  type Appointment,
  backupSealing,
  becomeNode,
  findAppointment,
  findPresence,
  findWord,
  isMajority,
  leaveDismissal,
  leaveWord,
  type Machine,
  nodeOfPlace,
  type Place,
  type Presence,
  prolonged,
  type Terms,
} from '@askee/recovery'
import type { AgentContext } from '../../runtime/context.ts'
import { backupStateFile, superseded, waiting } from './backup-state.ts'
import { awake, bootId, type LeaseState, leaseFile } from './lease-file.ts'
import { RECOVERY_KEY } from './recovery-key.ts'
import { type OpenTargets, openTargets, placeOf } from './targets.ts'

/**
 * Whether this machine is the node. It always is, unless a standby is appointed: then only while it renews its word at most of the places
 * that both reach, for otherwise the standby takes over.
 */
export interface LeaderLease {
  /** The node's key. It signs nothing while this machine may not be the node. */
  readonly identity: Identity
  /**
   * Resolves when this machine is the node. After a restart of the system that takes two to three leases.
   * @throws AskeeError `agent/superseded`
   */
  begin(signal?: AbortSignal): Promise<void>
  /** @throws AskeeError `recovery/place` when most places cannot be reached */
  appoint(appointment: Appointment): Promise<void>
  /** A second way to places that are peers. */
  reachBy(mesh: Mesh): void
  /** @throws AskeeError `recovery/no-standby`, `recovery/place` */
  dismiss(): Promise<void>
  /** Ends at a place what is left there of an appointment of which this machine knows nothing: a standby would follow it. */
  clear(place: Place): Promise<void>
  view(): RecoveryView['standby']
  close(): Promise<void>
}

interface Held {
  readonly appointment: Appointment
  readonly terms: Terms
  readonly machine: Machine
  readonly visited: OpenTargets
  readonly endTicking: () => void
}

/** So often it is looked whether places that say what was agreed on are back. */
const RETRY_PERIOD: Milliseconds = 60_000

const NONE: LeaseState = { appointment: null, renewed: null, isOver: false }

const termsOf = ({ lease, places }: Appointment): Terms => ({ lease, places: places.length })

/** @param end the agent, for another machine may be the node now */
export function openLeaderLease(base: AgentContext, end: () => void): LeaderLease {
  const { paths, secrets, clock, timers, random, logger } = base
  const { node, keyStore } = secrets
  const file = leaseFile(base)
  const problems = new Map<string, string>()
  const asked = new Set<Place>()
  let held: Held | null = null
  let until: Milliseconds = Number.POSITIVE_INFINITY
  let nextRenewal = 0
  let seen: Presence | null = null
  let hasEnded = false
  let lastProblem = ''
  const closed = new AbortController()
  let mesh: Mesh | undefined

  const sealingOf = async () => backupSealing(await keyStore.identity(RECOVERY_KEY), random)
  const visit = async (names: readonly string[]) => openTargets(names, await keyStore.identity(RECOVERY_KEY))
  const keptOf = () => {
    const kept = backupStateFile(base).read()
    if (kept !== undefined && kept !== 'damaged') return kept
    throw new AskeeError(
      'recovery/place',
      'the file that says where the backups are is damaged. Once the agent runs, name the places again: askee recovery use PLACE',
    )
  }

  const isNode = (): boolean => {
    // Without a standby nothing is asked of the system.
    if (until === Number.POSITIVE_INFINITY || awake() < until) return true
    if (!hasEnded) {
      hasEnded = true
      logger.error(
        { places: Object.fromEntries(problems) },
        'this machine did not tell most of the places in time that it runs. Its standby may take over, so it does nothing more until it knows',
      )
      end()
    }
    return false
  }

  const renew = async (place: Place, at: number, sent: Milliseconds, count: () => number): Promise<void> => {
    if (held === null || asked.has(place)) return
    const { appointment, terms, machine } = held
    asked.add(place)
    try {
      const sealing = await sealingOf()
      const word = { appointment, at, machine, isNode: true }
      await leaveWord(place, sealing, word).catch(async (error: unknown) => {
        // A peer that moved is known to the agent's own mesh alone.
        if (mesh === undefined || nodeOfPlace(place.name) === undefined) throw error
        const key = await keyStore.identity(RECOVERY_KEY)
        await leaveWord(placeOf(place.name, key, { mesh, clock, timers }), sealing, word)
      })
      // Another one may have another time.
      if (held?.appointment !== appointment) return
      until = prolonged(terms, until, { sent, taken: count(), now: awake() })
      problems.delete(place.name)
      const presence = await findPresence(place, sealing)
      // One from before is of this machine itself, when it stood by.
      if (presence !== undefined && presence.at > (seen?.at ?? machine.since)) seen = presence
    } catch (error) {
      problems.set(place.name, errorText(error))
    } finally {
      asked.delete(place)
    }
  }
  const tick = (): void => {
    const now = awake()
    if (held === null || !isNode() || now < nextRenewal) return
    nextRenewal = now + held.appointment.lease / 5
    let taken = 0
    for (const [at, place] of held.visited.places.entries()) void renew(place, at, now, () => ++taken)
  }
  const hold = (appointment: Appointment, visited: OpenTargets, to: Milliseconds): void => {
    until = to
    nextRenewal = 0
    const endTicking = timers.every(appointment.lease / 20, tick)
    held = { appointment, terms: termsOf(appointment), machine: keptOf().machine, visited, endTicking }
    tick()
  }
  const letGo = async (): Promise<void> => {
    held?.endTicking()
    await held?.visited.close()
    held = null
  }
  /** @param ended the appointment that ends; without it the one that a place knows, if any */
  const dismissAt = async (places: readonly Place[], ended?: Appointment): Promise<number> => {
    const sealing = await sealingOf()
    const told = await Promise.allSettled(
      places.map(async (place) => {
        const known = (await findWord(place, sealing))?.word?.appointment
        // A later one replaced it there, and may be dismissed too: a place keeps one dismissal.
        if (ended !== undefined && known !== undefined && known.at > ended.at) return
        await leaveDismissal(place, sealing, (ended ?? known)?.id ?? 'none')
      }),
    )
    const [failed] = told.filter(({ status }) => status === 'rejected')
    const problem = failed?.status === 'rejected' ? errorText(failed.reason) : ''
    if (problem !== '' && problem !== lastProblem) logger.warn({ error: problem }, 'a place was not told')
    lastProblem = problem
    return told.filter(({ status }) => status === 'fulfilled').length
  }
  /** Until most places know it: else a standby that reaches them first would take over from a machine that lives. */
  const tellThatItIsOver = async (appointment: Appointment, visited: OpenTargets): Promise<void> => {
    try {
      file.write({ appointment, renewed: null, isOver: true })
      while (!isMajority(await dismissAt(visited.places, appointment), termsOf(appointment))) {
        await timers.sleep(appointment.lease, closed.signal)
      }
      if (held === null) file.write(NONE)
    } catch (error) {
      if (!closed.signal.aborted)
        logger.warn({ error: errorText(error) }, 'a standby may not know that it was dismissed')
    } finally {
      await visited.close()
    }
  }
  const tooFew = (): AskeeError =>
    new AskeeError('recovery/place', 'most of the places with backups cannot be reached: see the agent log')

  /** What was agreed on, also when the file that says it cannot be read. @throws AskeeError when nothing here can tell */
  const remembered = async (): Promise<Appointment | null> => {
    const kept = file.read()
    if (kept === undefined || (kept !== 'damaged' && (kept.isOver || kept.appointment === null)))
      return kept?.appointment ?? null
    // Also names this machine, among those that the node had.
    const { places } = keptOf()
    if (kept !== 'damaged') return kept.appointment
    const visited = await visit(places.map(({ place }) => place))
    try {
      const sealing = await sealingOf()
      const words = await Promise.allSettled(visited.places.map((place) => findWord(place, sealing)))
      const found = words.filter((one) => one.status === 'fulfilled' && one.value !== undefined)
      // One that is not mounted holds none, and one that was away an old one. All were named to the standby, or all but one.
      if (2 * found.length < words.length) throw tooFew()
      return (await findAppointment(visited.places, sealing)) ?? null
    } finally {
      await visited.close()
    }
  }
  /** @returns undefined when a person said meanwhile that no standby runs */
  const whileUnsure = async <T>(
    wait: (signal: AbortSignal) => Promise<T>,
    signal: AbortSignal | undefined,
  ): Promise<T | undefined> => {
    const told = new AbortController()
    // Said of another time.
    rmSync(paths.alone, { force: true })
    const endLooking = timers.every(1000, () => {
      if (existsSync(paths.alone)) told.abort()
    })
    writeFileSync(paths.unsure, '')
    try {
      return await wait(signal === undefined ? told.signal : AbortSignal.any([signal, told.signal]))
    } catch (error) {
      if (!told.signal.aborted) throw error
      return undefined
    } finally {
      endLooking()
      rmSync(paths.unsure, { force: true })
    }
  }
  /** The same as `remembered`, and waits as long as nothing can tell: a standby may have taken over. */
  const recall = async (signal: AbortSignal | undefined): Promise<Appointment | null> => {
    try {
      return await remembered()
    } catch (error) {
      logger.error({ error: errorText(error) }, waiting(paths.directory).message)
    }
    const found = await whileUnsure(async (ended) => {
      for (;;) {
        await timers.sleep(RETRY_PERIOD, ended)
        const again = await remembered().catch(() => undefined)
        if (again !== undefined) return again
      }
    }, signal)
    if (found !== undefined) return found
    const kept = file.read()
    file.write(kept === undefined || kept === 'damaged' ? NONE : { ...kept, isOver: true })
    rmSync(paths.alone, { force: true })
    return remembered()
  }
  /** Waits for its turn. */
  const regain = async (
    appointment: Appointment,
    { places }: OpenTargets,
    signal: AbortSignal | undefined,
  ): Promise<Milliseconds> => {
    const kept = keptOf()
    const sealing = await sealingOf()
    logger.warn({ minutes: Math.ceil((2.6 * appointment.lease) / 60_000) }, waiting(paths.directory).message)
    const until = await whileUnsure(async (ended) => {
      try {
        const contest = { appointment, places, sealing, awake, timers, signal: ended }
        return await becomeNode(contest, kept.machine)
      } catch (error) {
        if (errorCode(error) === 'recovery/dismissed') return Number.POSITIVE_INFINITY
        if (errorCode(error) !== 'recovery/elsewhere') throw error
        const { since } = (error as AskeeError<string, { since: Timestamp }>).details
        backupStateFile(base).write({ ...kept, superseded: since })
        throw superseded(paths.directory, since)
      }
    }, signal)
    return until ?? Number.POSITIVE_INFINITY
  }

  const dismiss = async (): Promise<void> => {
    if (held === null) throw new AskeeError('recovery/no-standby', 'no standby is appointed')
    const { terms, visited, appointment } = held
    if (!isMajority(await dismissAt(visited.places, appointment), terms) || !isNode()) throw tooFew()
    until = Number.POSITIVE_INFINITY
    await letGo()
    file.write(NONE)
  }

  return {
    identity: {
      ...node,
      sign(message) {
        const refuse = (): never => {
          throw new AskeeError('agent/not-the-node', 'another machine may be this node now')
        }
        if (!isNode()) refuse()
        const signature = node.sign(message)
        // The machine may have slept in between.
        return isNode() ? signature : refuse()
      },
    },
    async begin(signal) {
      const appointment = await recall(signal)
      if (appointment === null) return
      const kept = file.read()
      const renewed = kept === undefined || kept === 'damaged' ? null : kept.renewed
      const visited = await visit(appointment.places)
      const wasEnded = kept !== undefined && kept !== 'damaged' && kept.isOver
      if (wasEnded) return void tellThatItIsOver(appointment, visited)
      try {
        const isSame = renewed?.boot === bootId() && renewed?.machine === keptOf().machine.id
        // A container that was started again may count its time from then, under the name of the same run of the system.
        const isPast = renewed !== null && renewed.at <= awake()
        const rest = isSame && isPast ? renewed.at + appointment.lease : 0
        const to = rest > awake() ? rest : await regain(appointment, visited, signal)
        if (to !== Number.POSITIVE_INFINITY) return hold(appointment, visited, to)
        void tellThatItIsOver(appointment, visited)
        rmSync(paths.alone, { force: true })
      } catch (error) {
        await visited.close()
        throw error
      }
    },
    async appoint(appointment) {
      // A standby that still knows of other places would watch those.
      if (held !== null) await dismiss()
      const visited = await visit(appointment.places)
      // Shows whether notes can be left there, and lets no standby follow an earlier appointment until the new one stands there.
      if (!isMajority(await dismissAt(visited.places), termsOf(appointment))) {
        await visited.close()
        throw tooFew()
      }
      file.write({ appointment, renewed: null, isOver: false })
      hold(appointment, visited, awake() + appointment.lease)
    },
    reachBy(own) {
      mesh = own
    },
    dismiss,
    async clear(place) {
      if (held !== null) return
      // Who keeps backups with an older version knows nothing of standbys.
      const found = await findWord(place, await sealingOf()).catch(() => undefined)
      if (found !== undefined) await dismissAt([place])
    },
    view: () =>
      held === null ? null : { places: [...held.appointment.places], leaseMs: held.appointment.lease, seen },
    async close() {
      closed.abort()
      const boot = bootId()
      if (held !== null && boot !== undefined && awake() < until) {
        const { appointment } = held
        const renewed = { at: until - appointment.lease, boot, machine: held.machine.id }
        file.write({ appointment, renewed, isOver: false })
      }
      await letGo()
    },
  }
}
