import {
  AskeeError,
  type Clock,
  errorText,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Random,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import type { ChooseForm } from '@askee/keys'
import { z } from 'zod'
import { createMonitor } from '../monitor/monitor.ts'
import type { Episode, Tier } from '../monitor/records.ts'
import { UNUSUAL_BELOW } from './evidence.ts'
import { careFor, type Manner } from './manner.ts'
import { MarkedForm, type SharedEvidence, unusual } from './marked-form.ts'
import {
  type AlarmCause,
  forget,
  isGone,
  newPartner,
  type Partner,
  type Phase,
  partnerSchema,
  phaseOf,
} from './partner.ts'

/** What is kept of partners. Of those beyond, who spoke longest ago is forgotten. */
const MAX_PARTNERS = 10_000
export const partnersSchema = z.object({
  v: z.literal(1),
  partners: z.array(partnerSchema).max(MAX_PARTNERS),
})

export interface MarkersComponents {
  readonly self: NodeId
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  /** Whether this node has business with a peer. Nothing is remembered of others. */
  readonly isKnown: (peer: NodeId) => boolean
  /** What shows of this node's personality. */
  readonly manner: () => Manner
  /** Keeps partners over restarts; undefined when there is nothing, or nothing that can be read. */
  readonly memory: {
    read(): z.output<typeof partnersSchema> | undefined
    write(value: z.output<typeof partnersSchema>): void
  }
}

/** - `watch`: an impostor is reported. - `enforce`: its conversations end as well. */
export type MarkersPolicy = 'watch' | 'enforce'

export interface PartnerStanding {
  readonly peer: NodeId
  readonly phase: Phase
  readonly since: Timestamp | null
  readonly alarm: { readonly at: Timestamp; readonly cause: AlarmCause } | null
  /** When it sends other messages than usual, or more or fewer of them: since when, and why. Campaigns come and go, so it is no alarm. */
  readonly odd: Episode | null
  readonly tier: Tier
}

/** Since the start. */
export interface MarkersCounts {
  /** Messages written as only the partner can expect them. */
  readonly marked: number
  readonly verified: number
  /** Messages below the score of 0.6. */
  readonly unusual: number
  readonly alarms: number
  /** Alarms of which a person said that they were none. */
  readonly falseAlarms: number
  /** Seconds that verifying took. */
  readonly seconds: number
}

/** The behavior that this node shows each partner, and what it makes of theirs. */
export interface Markers extends Startable {
  readonly formOf: ChooseForm
  partners(): readonly PartnerStanding[]
  /**
   * How carefully a peer is to be treated: 3 for an hour after somebody else spoke with its keys, 2 while it sends other
   * messages than usual. Campaigns come and go, so that these alone are no more.
   */
  tierOf(peer: NodeId): Tier
  /**
   * Calls for every message that comes from another than the partner whose keys it has, once that is decided. Nobody without
   * these keys can cause it. The returned function ends it.
   */
  onAlarm(listener: (peer: NodeId) => void): () => void
  /**
   * A person knows that the alarm about a partner was none. Who lost what it shared with this node is learned anew.
   * @param id of the partner, or a part of it that no other suspect has
   * @returns the partner
   * @throws AskeeError `behavior/no-alarm`, `behavior/ambiguous-node`
   */
  accept(id: string): NodeId
  counts(): MarkersCounts
}

/** What was learned is written so long after it changed. */
const WRITE_DELAY: Milliseconds = 30_000
/** How long a node takes care after an alarm, by its manner: it decides sooner, and changes keys more often. */
const ATTACKED_FOR: Milliseconds = 3_600_000
/** One partner's alarm is told again after so long. */
const TOLD_AGAIN: Milliseconds = 86_400_000

/** What partners did is judged so often; their messages wait in the memory for it. */
const JUDGING_PERIOD: Milliseconds = 600_000
const NEVER = Number.NEGATIVE_INFINITY

export function createMarkers(components: MarkersComponents, policy: MarkersPolicy): Markers {
  const { self, clock, timers, random, logger, isKnown, manner, memory } = components
  const partners = new Map<string, Partner>()
  const shared = new Map<string, SharedEvidence>()
  const counts = { marked: 0, verified: 0, unusual: 0, alarms: 0, falseAlarms: 0, seconds: 0 }
  let attackedUntil = NEVER
  const workload = createMonitor()
  const listeners = new Set<(peer: NodeId) => void>()
  let endJudging = (): void => undefined
  let cancelWrite: (() => void) | undefined

  /** Those known for longest come before who came today: new names cost little. */
  const foremost = (): Partner[] => {
    const isActive = ({ since }: Partner): number => Number(phaseOf({ since }, clock.now()) === 'active')
    return [...partners.values()]
      .filter(isRemembered)
      .sort((a, b) => isActive(b) - isActive(a) || b.right - a.right)
      .slice(0, MAX_PARTNERS)
  }
  const write = (): void => {
    cancelWrite?.()
    cancelWrite = undefined
    try {
      memory.write({ v: 1, partners: foremost() })
    } catch (error) {
      // The next change is another attempt.
      logger.warn({ error: errorText(error) }, 'the behavior of partners could not be written')
    }
  }
  const changed = (): void => {
    cancelWrite ??= timers.after(WRITE_DELAY, write)
  }
  const alarm = (partner: Partner, evidence: SharedEvidence, cause: AlarmCause): void => {
    const [now, at] = [clock.monotonic(), clock.now()]
    const { told } = evidence
    if (told === undefined || told.cause !== cause || now - told.at > TOLD_AGAIN) {
      evidence.told = { at: now, cause }
      counts.alarms++
      logger.warn({ peer: partner.peer, cause }, unusual(cause).message)
    }
    // The first one since the partner itself spoke.
    if (partner.alarm === null || partner.alarm.cause !== cause || partner.right > partner.alarm.at) {
      partner.alarm = { at, cause }
      changed()
    }
    attackedUntil = now + careFor(manner(), ATTACKED_FOR)
    evidence.alarmedAt = now
    for (const listener of listeners) listener(partner.peer as NodeId)
    if (policy === 'enforce') throw unusual(cause)
  }
  const tierOf = (peer: string): Tier => {
    const alarmedAt = shared.get(peer)?.alarmedAt ?? NEVER
    if (clock.monotonic() - alarmedAt < ATTACKED_FOR) return 3
    return workload.tierOf(peer) > 1 ? 2 : 1
  }
  const makeRoom = (): void => {
    if (partners.size < 2 * MAX_PARTNERS) return
    const kept = foremost()
    partners.clear()
    for (const partner of kept) partners.set(partner.peer, partner)
    for (const peer of shared.keys()) if (!partners.has(peer)) shared.delete(peer)
  }

  return {
    formOf(session) {
      const { peer } = session
      makeRoom()
      const partner = partners.get(peer) ?? newPartner(peer)
      const evidence = shared.get(peer) ?? unsuspected()
      partners.set(peer, partner)
      shared.set(peer, evidence)
      return new MarkedForm(
        {
          partner,
          makesSecret: self < peer,
          isKnown: () => isKnown(peer),
          manner,
          clock,
          random,
          shared: evidence,
          isAttacked: () => clock.monotonic() < attackedUntil,
          changed,
          marked() {
            counts.marked++
          },
          verified({ score }, took) {
            counts.verified++
            if (score < UNUSUAL_BELOW) counts.unusual++
            counts.seconds += took / 1000
          },
          heard: (type, failed) => workload.record({ agent: peer, type, at: clock.now(), failed }),
          alarm: (cause) => alarm(partner, evidence, cause),
        },
        session,
      )
    },
    partners() {
      workload.judge()
      const odd = new Map(workload.profiles().map(({ agent, episodes }) => [agent, episodes.at(-1)]))
      return [...partners.values()].filter(isRemembered).map(({ peer, since, alarm: noticed }) => {
        const last = odd.get(peer)
        return {
          peer: peer as NodeId,
          phase: phaseOf({ since }, clock.now()),
          since,
          alarm: noticed,
          odd: last === undefined || last.isOver ? null : last,
          tier: tierOf(peer),
        }
      })
    },
    tierOf,
    onAlarm(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    accept(id) {
      const suspects = [...partners.values()].filter(({ peer, alarm }) => alarm !== null && peer.includes(id))
      const [partner] = suspects
      if (partner === undefined)
        throw new AskeeError('behavior/no-alarm', `there is no alarm about a node ${id}`)
      if (suspects.length > 1) {
        const names = suspects.map(({ peer }) => peer).slice(0, 2)
        throw new AskeeError('behavior/ambiguous-node', `${id} matches several nodes: ${names.join(', ')}`)
      }
      if (isGone(partner)) forget(partner)
      partner.alarm = null
      const evidence = shared.get(partner.peer)
      if (evidence !== undefined) Object.assign(evidence, unsuspected())
      counts.falseAlarms++
      changed()
      return partner.peer as NodeId
    },
    counts: () => ({ ...counts }),
    async start() {
      for (const partner of memory.read()?.partners ?? []) partners.set(partner.peer, partner)
      endJudging = timers.every(JUDGING_PERIOD, () => workload.judge())
    },
    async stop() {
      endJudging()
      if (cancelWrite !== undefined) write()
    },
  }
}

function unsuspected(): SharedEvidence {
  const since = { suspectedAt: NEVER, alarmedAt: NEVER, forkedAt: NEVER }
  return { suspicion: 0, ...since, told: undefined, shown: new Map() }
}

function isRemembered({ secret, alarm }: Partner): boolean {
  return secret !== null || alarm !== null
}
