import { isNearExpiry, type Validity } from '@askee/client/renewal'
import type { RevocationNotifier } from '@askee/consent'
import {
  type CampaignId,
  type Clock,
  confirmedTime,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { DAY, HOUR, MINUTE } from '@askee/core/units'
import type { Requester, VolunteerLoad } from '@askee/requester'
import { NODE_RETENTION, type VolunteerRecord, type VolunteerTable } from '@askee/trust'

/** The interval between writes. A crash loses at most this much of each volunteer's time. */
const SAVE_PERIOD: Milliseconds = MINUTE
/** A longer interval between two updates means that this machine was suspended, so the excess is not counted as work. */
const MAX_INTERVAL: Milliseconds = 2 * SAVE_PERIOD
/** How often the record of a connected volunteer without tasks is written. */
const IDLE_SAVE_PERIOD: Milliseconds = HOUR
const DEFAULT_CAPACITY = 100_000

/** In place of the consent of a computer that has agreed or was restored, and has not offered work since. */
const UNKNOWN_CONSENT = ''
/** In place of such a consent once its volunteer has reported how long it lasts. */
const REPORTED_CONSENT = 'reported'
/** In place of such a consent once it has ended. */
const ENDED_CONSENT = 'ended'

export interface Volunteer extends Readonly<Omit<VolunteerRecord, 'consentEnds'>> {
  /** Null while the consent is unknown. */
  readonly consentEnds: Timestamp | null
  readonly isConnected: boolean
  /** How many of its slots hold a task now. */
  readonly busySlots: number
}

/** The nodes that agreed or offered to work for this one, across campaigns and restarts. */
export interface VolunteerRoster extends Startable {
  /** All volunteers, with their time counted up to now. */
  list(): Volunteer[]
  count(): number
  /** When the consent of a node's last offer ends. Undefined if the node has made no offer. */
  consentEndOf(node: NodeId): Timestamp | undefined
  /** Whether the node has agreed, and its consent is not known to have ended. */
  hasConsent(node: NodeId): boolean
  /** Records that a connected node has a live consent, whose token it has not presented. */
  recordAgreement(node: NodeId): void
  /** Records the period that a listed node has reported for its consent. */
  recordPeriod(node: NodeId, period: Validity): void
  /** The volunteers whose consent expires soon or has just expired, with the time. */
  expiringConsents(): Map<NodeId, Timestamp>
  /** Whether the node is listed without a token, and is not known to have ended its consent. */
  isConsentUnknown(node: NodeId): boolean
  /** Marks such a node's consent as ended. */
  endAgreement(node: NodeId): void
  /** Adds a volunteer's time to that of its successor, and returns the successor's total. */
  move(from: NodeId, to: NodeId): Milliseconds
}

export interface VolunteerRosterComponents {
  readonly table: VolunteerTable
  readonly requester: Pick<Requester, 'onVolunteerLoad'>
  readonly mesh: Pick<Mesh, 'isConnected' | 'onPeer'>
  readonly revocations: RevocationNotifier
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

interface Entry {
  readonly record: VolunteerRecord
  /** The volunteer's number of tasks in each campaign in which it has any. */
  readonly tasks: Map<CampaignId, number>
  isConnected: boolean
  busySlots: number
  /** The monotonic time up to which `record.taskTime` is counted. */
  countedUntil: number
}

/**
 * Creates the roster. Each event costs O(1), and only changed records are written.
 *
 * Volunteers report no CPU time for short tasks, and could lie about it. The roster therefore measures by this node's clock for
 * how long the slots of a connected volunteer hold tasks. Tasks that are queued behind full slots add nothing.
 * @param capacity the maximum number of volunteers. Beyond it, the tenth that worked least is deleted, offline volunteers first
 */
export function createVolunteerRoster(
  { table, requester, mesh, revocations, clock, timers, logger }: VolunteerRosterComponents,
  capacity = DEFAULT_CAPACITY,
): VolunteerRoster {
  const entries = new Map<NodeId, Entry>()
  const changed = new Set<VolunteerRecord>()
  const deleted = new Set<NodeId>()
  const cleanup: (() => void)[] = []
  let cancelSave: (() => void) | null = null

  function add(record: VolunteerRecord): Entry {
    const entry = { record, tasks: new Map(), isConnected: false, busySlots: 0, countedUntil: 0 }
    entries.set(record.node, entry)
    return entry
  }

  function addNewcomer(offer: Pick<VolunteerRecord, 'node' | 'slots' | 'consent' | 'consentEnds'>): Entry {
    if (entries.size >= capacity) evict()
    const now = clock.now()
    return add({ ...offer, consentBegins: now, taskTime: 0, lastActive: now, lastSeen: now })
  }

  function remove({ record }: Entry): void {
    entries.delete(record.node)
    changed.delete(record)
    deleted.add(record.node)
    scheduleSave()
  }

  function uncountedTime({ busySlots, countedUntil }: Entry, monotonic: number): Milliseconds {
    return busySlots * Math.min(MAX_INTERVAL, monotonic - countedUntil)
  }

  /** Counts the volunteer's time up to now, and reads its current connection state and load. */
  function update(entry: Entry): void {
    const { record } = entry
    const [now, monotonic] = [clock.now(), clock.monotonic()]
    const isConnected = mesh.isConnected(record.node)
    record.taskTime += uncountedTime(entry, monotonic)
    if (entry.busySlots > 0) record.lastActive = now
    if (entry.isConnected || isConnected) record.lastSeen = now
    let tasks = 0
    for (const count of entry.tasks.values()) tasks += count
    entry.busySlots = isConnected ? Math.min(tasks, record.slots) : 0
    entry.isConnected = isConnected
    entry.countedUntil = monotonic
    changed.add(record)
    scheduleSave()
  }

  function recordLoad({ campaign, node, slots, tasks, consent, consentExpires }: VolunteerLoad): void {
    const now = clock.now()
    const isConnected = mesh.isConnected(node)
    let entry = entries.get(node)
    if (entry === undefined) {
      // A restarted campaign reports all of its volunteers, including those that left long ago and were deleted here.
      if (!isConnected && tasks === 0) return
      entry = addNewcomer({ node, slots, consent, consentEnds: consentExpires })
    }
    const { record } = entry
    if (isConnected) {
      record.slots = slots
      record.lastActive = now
      // A running campaign still names the token that a renewal has replaced.
      const isOutdated = record.consent === REPORTED_CONSENT && consentExpires < record.consentEnds
      // The same token must not undo its revocation.
      if (record.consent !== consent && !isOutdated) {
        if (record.consent !== UNKNOWN_CONSENT && consentExpires > record.consentEnds)
          record.consentBegins = now
        record.consentEnds = consentExpires
        record.consent = consent
      }
    }
    if (tasks === 0) entry.tasks.delete(campaign)
    else entry.tasks.set(campaign, tasks)
    if (isConnected || entry.isConnected) update(entry)
  }

  /** A consent that is cut short is not announced as expired. */
  function endConsent(entry: Entry): void {
    const { record } = entry
    if (record.consent === UNKNOWN_CONSENT || record.consentEnds > clock.now()) {
      record.consentEnds = clock.now()
      record.consentBegins = record.consentEnds
    }
    update(entry)
  }

  function evict(): void {
    const leastFirst = [...entries.values()].sort(
      (a, b) => Number(a.isConnected) - Number(b.isConnected) || a.record.taskTime - b.record.taskTime,
    )
    for (const entry of leastFirst.slice(0, Math.ceil(capacity / 10))) remove(entry)
  }

  function prune(): void {
    const oldest = confirmedTime(clock) - NODE_RETENTION
    for (const entry of entries.values())
      if (Math.max(entry.record.lastActive, entry.record.consentEnds) < oldest) remove(entry)
  }

  function scheduleSave(): void {
    cancelSave ??= timers.after(SAVE_PERIOD, () => {
      cancelSave = null
      const staleBefore = clock.now() - IDLE_SAVE_PERIOD
      for (const entry of entries.values()) {
        if (!entry.isConnected) continue
        if (entry.busySlots > 0 || entry.record.lastSeen <= staleBefore) update(entry)
        else scheduleSave()
      }
      save()
    })
  }

  function save(): void {
    if (changed.size + deleted.size === 0) return
    try {
      table.write(changed, deleted)
      changed.clear()
      deleted.clear()
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the list of volunteers could not be saved')
    }
  }

  return {
    count: () => entries.size,
    isConsentUnknown: (node) => lacksToken(entries.get(node)),

    hasConsent(node) {
      const record = entries.get(node)?.record
      return record !== undefined && (record.consent === UNKNOWN_CONSENT || record.consentEnds > clock.now())
    },

    consentEndOf(node) {
      const record = entries.get(node)?.record
      if (record === undefined || record.slots === 0) return undefined
      return record.consentEnds
    },

    recordAgreement(node) {
      const now = clock.now()
      const entry =
        entries.get(node) ?? addNewcomer({ node, slots: 0, consent: UNKNOWN_CONSENT, consentEnds: now })
      // The token of the last offer is more precise while it lasts.
      if (entry.record.consentEnds > now) return
      if (entry.record.consent !== UNKNOWN_CONSENT) entry.record.consentBegins = now
      entry.record.consent = UNKNOWN_CONSENT
      entry.record.lastActive = now
      update(entry)
    },

    recordPeriod(node, { since, until }) {
      const entry = entries.get(node)
      if (entry === undefined) return
      const { record } = entry
      if (record.consent === UNKNOWN_CONSENT || record.consentEnds !== until)
        record.consent = REPORTED_CONSENT
      record.consentBegins = since
      record.consentEnds = until
      update(entry)
    },

    expiringConsents() {
      const now = clock.now()
      const ends = new Map<NodeId, Timestamp>()
      for (const { record } of entries.values()) {
        const { node, consent, consentBegins: since = 0, consentEnds: until } = record
        if (consent !== UNKNOWN_CONSENT && isNearExpiry({ since, until }, now)) ends.set(node, until)
      }
      return ends
    },

    endAgreement(node) {
      const entry = entries.get(node)
      if (entry === undefined || !lacksToken(entry)) return
      endConsent(entry)
      entry.record.consent = ENDED_CONSENT
    },

    list() {
      const [now, monotonic] = [clock.now(), clock.monotonic()]
      return Array.from(entries.values(), (entry) => {
        const { record, isConnected, busySlots } = entry
        const { node, slots, consent, lastActive } = record
        const consentEnds = consent === UNKNOWN_CONSENT ? null : record.consentEnds
        const taskTime = record.taskTime + uncountedTime(entry, monotonic)
        const lastSeen = isConnected ? now : record.lastSeen
        return { node, slots, consent, consentEnds, lastActive, taskTime, lastSeen, isConnected, busySlots }
      })
    },

    move(from, to) {
      const retired = entries.get(from)
      if (retired !== undefined) {
        update(retired)
        remove(retired)
        // The successor has a consent of its own, which it shows with its first offer.
        const consentEnds = Math.min(retired.record.consentEnds, clock.now())
        const entry =
          entries.get(to) ??
          add({ ...retired.record, node: to, taskTime: 0, consent: UNKNOWN_CONSENT, consentEnds })
        entry.record.taskTime += retired.record.taskTime
        entry.record.lastActive = clock.now()
        update(entry)
        save()
      }
      return entries.get(to)?.record.taskTime ?? 0
    },

    async start() {
      for (const record of table.all()) add(record)
      prune()
      for (const entry of entries.values()) if (mesh.isConnected(entry.record.node)) update(entry)
      cleanup.push(
        requester.onVolunteerLoad(recordLoad),
        mesh.onPeer((peer) => {
          const entry = entries.get(peer)
          if (entry !== undefined) update(entry)
        }),
        revocations.onRevoked(({ tokens }) => {
          for (const { id, subject } of tokens) {
            const entry = entries.get(subject)
            if (entry?.record.consent === id) endConsent(entry)
          }
        }),
        timers.every(DAY, prune),
      )
    },

    async stop() {
      for (const clean of cleanup.splice(0)) clean()
      for (const entry of entries.values()) if (entry.isConnected) update(entry)
      cancelSave?.()
      cancelSave = null
      save()
      entries.clear()
    },
  }
}

function lacksToken(entry: Entry | undefined): boolean {
  return entry?.record.consent === UNKNOWN_CONSENT || entry?.record.consent === REPORTED_CONSENT
}

/** The stored volunteers that have worked and whose consent is live. Those that worked most come last. */
export function listActiveVolunteers(table: Pick<VolunteerTable, 'all'>, now: Timestamp): NodeId[] {
  const active = table.all().filter(({ taskTime, consentEnds }) => taskTime > 0 && consentEnds > now)
  return active.sort((a, b) => a.taskTime - b.taskTime).map(({ node }) => node)
}
