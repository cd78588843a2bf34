import { createHmac } from 'node:crypto'
import {
  AskeeError,
  type Clock,
  errorText,
  ListenerSet,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Random,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { exactBytes } from '@askee/core/schemas'
import type { EncodingSelector } from '@askee/keys'
import { z } from 'zod'
import { demotedUntil, dismissDemotion } from '../monitor/demotion.ts'
import { createBehaviorMonitor } from '../monitor/monitor.ts'
import type { AnomalyEpisode, RiskTier } from '../monitor/records.ts'
import { UNUSUAL_SCORE_THRESHOLD } from './evidence.ts'
import { createMarkerCodec, type MarkerCodecComponents, type PartnerSuspicion } from './marker-codec.ts'
import {
  type AlarmCause,
  discardPairSecret,
  isSilentSinceAlarm,
  type PartnerMarkerState,
  type PartnershipPhase,
  partnerMarkerStateSchema,
  partnershipPhase,
  RESTORE_PROOF_BYTES,
} from './partner.ts'
import type { MarkerQuirks } from './quirks.ts'
import type { MarkerTraits } from './style.ts'

/** Maximum number of partners whose state is stored. The partners whose messages were verified longest ago are dropped first. */
const MAX_PARTNERS = 10_000
const SEED_BYTES = 32
export const storedPartnerListSchema = z.object({
  v: z.literal(1),
  /** The source of this node's restore proofs. */
  seed: exactBytes(SEED_BYTES),
  partners: z.array(partnerMarkerStateSchema).max(MAX_PARTNERS),
})

export interface MarkerServiceComponents {
  readonly self: NodeId
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  /** Whether a peer is a known peer: one that this node works with. This node stores state only for known peers. */
  readonly isKnown: (peer: NodeId) => boolean
  /** This node's personality traits. */
  readonly manner: () => MarkerTraits
  /** This node's quirks. Default: no extra padding and no delays. */
  readonly quirks?: () => MarkerQuirks
  /** Persists partners across restarts. `read` returns undefined if the state is missing or unreadable. */
  readonly memory: {
    read(): z.output<typeof storedPartnerListSchema> | undefined
    write(value: z.output<typeof storedPartnerListSchema>): void
  }
}

/** What to do about impostors: `watch` only reports them, and `enforce` also ends their sessions. */
export type MarkerEnforcementPolicy = 'watch' | 'enforce'

export interface PartnerStatus {
  readonly peer: NodeId
  readonly phase: PartnershipPhase
  readonly since: Timestamp | null
  readonly alarm: { readonly at: Timestamp; readonly cause: AlarmCause } | null
  /** The ongoing period of unusual message types or rates, if any. It raises no alarm, because workloads vary. */
  readonly odd: AnomalyEpisode | null
  readonly tier: RiskTier
}

/** Counters since startup. */
export interface MarkerCounters {
  /** Number of sent messages whose markers derive from a secret shared with the partner. */
  readonly marked: number
  readonly verified: number
  /** Messages that scored below `UNUSUAL_SCORE_THRESHOLD`. */
  readonly unusual: number
  readonly alarms: number
  /** Alarms that the user dismissed as false. */
  readonly falseAlarms: number
  /** Total time spent verifying. */
  readonly seconds: number
}

/** Marks this node's messages to each partner, and verifies the markers in theirs. */
export interface MarkerService extends Startable {
  readonly formOf: EncodingSelector
  partners(): readonly PartnerStatus[]
  /** The open alarm about a peer. Only `accept` ends it. */
  alarmOf(peer: NodeId): PartnerStatus['alarm']
  /** Records that the owner has confirmed the alarm about a peer. The peer stays suspected. */
  confirm(peer: NodeId): void
  isConfirmed(peer: NodeId): boolean
  /** A peer's risk tier: 3 while it is demoted, 2 while its messages are unusual, otherwise 1. */
  tierOf(peer: NodeId): RiskTier
  /**
   * Registers a listener that is called for each message from a detected impostor. An unknown peer cannot trigger the listener,
   * because sending such a message requires the partner's keys.
   * @returns a function that removes the listener
   */
  onAlarm(listener: (peer: NodeId) => void): () => void
  /** Registers a listener that is called with the anomaly score while a sustained anomaly demotes a partner. */
  onDemotion(listener: (peer: NodeId, score: number) => void): () => void
  /**
   * Dismisses an alarm or a demotion as false. If the partner lost the shared secret, the two nodes exchange a new one.
   * @param id the partner's id, or a part of it that is unique among partners with alarms
   * @returns the partner's full id
   * @throws AskeeError `behavior/no-alarm`, `behavior/ambiguous-node`
   */
  accept(id: string): NodeId
  counts(): MarkerCounters
}

/** Delay between a change and writing it to disk. */
const WRITE_DELAY: Milliseconds = 30_000
/**
 * How long a node stays alert after an alarm. Its paranoia trait scales this time by 0.5 to 2. An alert node needs less
 * evidence for further alarms, and renews its keys more often.
 */
const ALERT_DURATION: Milliseconds = 3_600_000
/** Minimum interval between logs of the same alarm. */
const ALARM_LOG_INTERVAL: Milliseconds = 86_400_000
/** How often partners' buffered messages are evaluated for unusual workloads. */
const EVALUATION_INTERVAL: Milliseconds = 600_000
const NEVER = Number.NEGATIVE_INFINITY
const ALARM_MESSAGES: Readonly<Record<AlarmCause, string>> = {
  copy: 'two peers use the keys and the behavior of this partner',
  impostor: 'the peer has the keys of a partner but behaves differently',
}

export function createMarkerService(
  components: MarkerServiceComponents,
  policy: MarkerEnforcementPolicy,
): MarkerService {
  const { self, clock, timers, random, logger, isKnown, manner: traits, memory } = components
  const partners = new Map<string, PartnerMarkerState>()
  const shared = new Map<string, PartnerSuspicion>()
  const counts = { marked: 0, verified: 0, unusual: 0, alarms: 0, falseAlarms: 0, seconds: 0 }
  let attackedUntil = NEVER
  let seed = random.bytes(SEED_BYTES)
  const demotionListeners = new ListenerSet<[peer: NodeId, score: number]>()
  const workload = createBehaviorMonitor({
    onDemotion(peer, score) {
      logger.warn(
        { peer, score },
        'a partner is demoted, because its messages stay anomalous: askee monitor partners',
      )
      demotionListeners.emit(peer as NodeId, score)
    },
  })
  const isDemoted = (peer: string): boolean => {
    const profile = workload.profileOf(peer)
    return profile !== undefined && demotedUntil(profile, clock.now()) !== null
  }
  const listeners = new ListenerSet<[peer: NodeId]>()
  let cancelEvaluation = (): void => undefined
  let cancelWrite: (() => void) | undefined

  /** Selects the partners to persist. Suspected and established partners have priority, because new identities are cheap for an attacker. */
  const partnersToRetain = (): PartnerMarkerState[] => {
    const priority = (partner: PartnerMarkerState) =>
      partner.alarm === null ? Number(partnershipPhase(partner, clock.now()) === 'active') : 2
    return [...partners.values()]
      .filter(shouldPersist)
      .sort((a, b) => priority(b) - priority(a) || b.right - a.right)
      .slice(0, MAX_PARTNERS)
  }
  const write = (): void => {
    cancelWrite?.()
    cancelWrite = undefined
    try {
      memory.write({ v: 1, seed, partners: partnersToRetain() })
    } catch (error) {
      // The next change retries the write.
      logger.warn({ error: errorText(error) }, 'the behavior of partners could not be written')
    }
  }
  const changed = (): void => {
    cancelWrite ??= timers.after(WRITE_DELAY, write)
  }
  const alarm = (partner: PartnerMarkerState, evidence: PartnerSuspicion, cause: AlarmCause): void => {
    const [now, at] = [clock.monotonic(), clock.now()]
    const { lastLogged } = evidence
    if (lastLogged === undefined || lastLogged.cause !== cause || now - lastLogged.at > ALARM_LOG_INTERVAL) {
      evidence.lastLogged = { at: now, cause }
      counts.alarms++
      logger.warn({ peer: partner.peer, cause }, ALARM_MESSAGES[cause])
    }
    // Record only the first alarm since the genuine partner's last message.
    if (partner.alarm === null || partner.alarm.cause !== cause || partner.right > partner.alarm.at) {
      const isNew = partner.alarm === null
      partner.alarm = { at, cause }
      if (isNew) write()
      else changed()
    }
    attackedUntil = now + ALERT_DURATION * 2 ** (2 * traits().paranoia - 1)
    listeners.emit(partner.peer as NodeId)
    if (policy === 'enforce') throw new AskeeError('session/unusual', ALARM_MESSAGES[cause])
  }
  const tierOf = (peer: string): RiskTier => {
    if (isDemoted(peer)) return 3
    return workload.tierOf(peer) > 1 ? 2 : 1
  }
  const evictPartners = (): void => {
    if (partners.size < 2 * MAX_PARTNERS) return
    const retained = partnersToRetain()
    partners.clear()
    for (const partner of retained) partners.set(partner.peer, partner)
    for (const peer of shared.keys()) if (!partners.has(peer)) shared.delete(peer)
  }

  return {
    formOf(session) {
      const { peer } = session
      evictPartners()
      const partner = partners.get(peer) ?? {
        peer,
        secret: null,
        since: null,
        right: 0,
        alarm: null,
        tokens: [],
      }
      const evidence = shared.get(peer) ?? emptyEvidence()
      partners.set(peer, partner)
      shared.set(peer, evidence)
      const codecComponents: MarkerCodecComponents = {
        partner,
        makesSecret: self < peer,
        restoreProof: createHmac('sha256', seed).update(peer).digest().subarray(0, RESTORE_PROOF_BYTES),
        isKnown: () => isKnown(peer),
        traits,
        quirks: components.quirks,
        clock,
        random,
        shared: evidence,
        isAttacked: () => clock.monotonic() < attackedUntil,
        changed,
        marked: () => counts.marked++,
        verified({ score }, took) {
          counts.verified++
          if (score < UNUSUAL_SCORE_THRESHOLD) counts.unusual++
          counts.seconds += took / 1000
        },
        received: (type, failed) => workload.record({ agent: peer, type, at: clock.now(), failed }),
        alarm: (cause) => alarm(partner, evidence, cause),
      }
      return createMarkerCodec(codecComponents, session)
    },
    partners() {
      workload.judge(clock.now())
      return [...partners.values()].filter(shouldPersist).map((partner) => {
        const { peer, since, alarm } = partner
        const last = workload.profileOf(peer)?.episodes.at(-1)
        const odd = last === undefined || last.isOver ? null : last
        const phase = partnershipPhase(partner, clock.now())
        return { peer: peer as NodeId, phase, since, alarm, odd, tier: tierOf(peer) }
      })
    },
    alarmOf: (peer) => partners.get(peer)?.alarm ?? null,
    confirm(peer) {
      const partner = partners.get(peer)
      if (!partner?.alarm) return
      partner.isConfirmed = true
      write()
    },
    isConfirmed: (peer) => partners.get(peer)?.isConfirmed === true,
    tierOf,
    onAlarm: listeners.add,
    onDemotion: demotionListeners.add,
    accept(id) {
      const suspects = [...partners.values()].filter(
        ({ peer, alarm }) => (alarm !== null || isDemoted(peer)) && peer.includes(id),
      )
      const [partner] = suspects
      if (partner === undefined)
        throw new AskeeError('behavior/no-alarm', `there is no alarm about a computer ${id}`)
      if (suspects.length > 1) {
        const names = suspects.map(({ peer }) => peer).slice(0, 2)
        throw new AskeeError(
          'behavior/ambiguous-node',
          `${id} matches several computers: ${names.join(', ')}`,
        )
      }
      if (isSilentSinceAlarm(partner)) discardPairSecret(partner)
      partner.alarm = null
      delete partner.isConfirmed
      const profile = workload.profileOf(partner.peer)
      if (profile !== undefined) dismissDemotion(profile)
      const evidence = shared.get(partner.peer)
      if (evidence !== undefined) Object.assign(evidence, emptyEvidence())
      counts.falseAlarms++
      write()
      return partner.peer as NodeId
    },
    counts: () => ({ ...counts }),
    async start() {
      const stored = memory.read()
      for (const partner of stored?.partners ?? []) partners.set(partner.peer, partner)
      // A new seed is written at once, so that it precedes every backup.
      if (stored === undefined) write()
      else seed = stored.seed
      cancelEvaluation = timers.every(EVALUATION_INTERVAL, () => workload.judge(clock.now()))
    },
    async stop() {
      cancelEvaluation()
      if (cancelWrite !== undefined) write()
    },
  }
}

function emptyEvidence(): PartnerSuspicion {
  return {
    suspicion: 0,
    suspectedAt: NEVER,
    lastLogged: undefined,
    cloneDetectors: new Map(),
  }
}

function shouldPersist({ secret, alarm }: PartnerMarkerState): boolean {
  return secret !== null || alarm !== null
}
