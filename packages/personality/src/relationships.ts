import {
  AskeeError,
  type Clock,
  confirmedTime,
  errorText,
  ListenerSet,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { DAY } from '@askee/core/units'
import { createDeferredSync, type Database } from '@askee/store'
import { type PersonalityAnnouncement, verifyAnnouncement } from './announcement.ts'
import { type CacheStats, TieredCache } from './cache.ts'
import {
  addInteraction,
  applyInteraction,
  type InteractionCounts,
  type InteractionKind,
  mergeRelationships,
  newRelationship,
  type PartnerRelationship,
  type PenaltyScalingTraits,
} from './relationship.ts'
import { openRelationshipTable, type PastInteraction } from './relationship-table.ts'

export interface RelationshipStoreComponents {
  /** A database that was opened with `PERSONALITY_MIGRATIONS`. */
  readonly database: Database
  readonly temper: () => PenaltyScalingTraits
  /** The partners that are not deleted, however long ago they were seen. */
  readonly retained?: () => readonly NodeId[]
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

export type MoveListener = (announced: PersonalityAnnouncement, previous: PersonalityAnnouncement) => void

/** The persistent records of all partners that this agent has worked with. */
export interface RelationshipStore extends Startable {
  observe(partner: NodeId, interaction: InteractionKind): void
  get(partner: NodeId): PartnerRelationship | undefined
  /** Finds a relationship by personality id instead of node id. */
  of(personality: NodeId): PartnerRelationship | undefined
  /**
   * Applies a partner's announcement. If the personality has moved to another node, its relationship moves
   * too. An announcement alone does not create a relationship.
   */
  recognise(announcement: PersonalityAnnouncement): void
  /** Restores a lost relationship, unless one with that partner exists. */
  recall(relationship: PartnerRelationship): void
  /** Up to `count` relationships, most recently seen first. */
  recent(count: number): readonly PartnerRelationship[]
  /**
   * Finds the only relationship whose partner id contains `id`.
   * @throws AskeeError `personality/unknown-partner`, `personality/ambiguous-partner`
   */
  find(id: string): PartnerRelationship
  /** Past interactions, oldest first. */
  history(partner: NodeId): readonly PastInteraction[]
  /** Cache statistics: how many lookups were answered from the hot entries, from the warm entries, and from disk (`cold`). */
  use(): CacheStats
  /** Registers a listener for interactions with partners whose personality is unknown. */
  onUnknownPersonality(listener: (partner: NodeId) => void): () => void
  /** Registers a listener that is called before a relationship moves to another node. If it throws, the move is not made. */
  onMove(listener: MoveListener): () => void
}

/** Interactions are written to disk in batches at this interval. A crash loses at most one batch. */
const WRITE_PERIOD: Milliseconds = 5000
/** Partners not seen for this long are deleted. */
export const PARTNER_RETENTION: Milliseconds = 90 * DAY

export function createRelationshipStore(components: RelationshipStoreComponents): RelationshipStore {
  const { database, temper: traits, clock, timers, logger } = components
  const table = openRelationshipTable(database)
  const deferredSync = createDeferredSync(database)
  /** Relationships that are not yet written to disk, each with its interactions since the last write. */
  const changed = new Map<NodeId, readonly [PartnerRelationship, InteractionCounts]>()
  const cache = new TieredCache(clock, (partner: NodeId) => changed.get(partner)?.[0] ?? table.read(partner))
  const listeners = new ListenerSet<[partner: NodeId]>()
  const moveListeners = new Set<MoveListener>()
  let cancelWrite: (() => void) | null = null
  let cancelPruning = (): void => {}

  /** Logs a write error instead of throwing. On a full disk, changes stay in memory. */
  const tryWrite = (write: () => void): void => {
    try {
      write()
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'relationships could not be written')
    }
  }
  const flush = (): void => {
    cancelWrite?.()
    cancelWrite = null
    if (changed.size === 0) return
    tryWrite(() => {
      // A power loss may drop the last 30 seconds of these writes.
      deferredSync.late(() => table.write(changed.values(), clock.now()))
      changed.clear()
    })
  }
  /** Returns the table after writing pending changes to it, so that a query sees them. */
  const flushedTable = (): typeof table => {
    flush()
    return table
  }
  const put = (relationship: PartnerRelationship, interaction?: InteractionKind): void => {
    const { partner } = relationship
    const pending = changed.get(partner)?.[1] ?? {}
    cache.set(partner, relationship)
    changed.set(partner, [
      relationship,
      interaction === undefined ? pending : addInteraction(pending, interaction),
    ])
    cancelWrite ??= timers.after(WRITE_PERIOD, flush)
  }

  return {
    get: (partner) => cache.get(partner),
    of: (personality) => flushedTable().of(personality),
    recent: (count) => flushedTable().recent(count),
    history: (partner) => flushedTable().history(partner),
    use: () => cache.use(),
    observe(partner, interaction) {
      const now = clock.now()
      const before = cache.get(partner)
      put(applyInteraction(before ?? newRelationship(partner, now), interaction, now, traits()), interaction)
      if (before?.personality == null) listeners.emit(partner)
    },
    recognise(announced) {
      const { node, personality, since, bytes } = announced
      const now = clock.now()
      const before = flushedTable().of(personality)
      const previous = before?.announcement && verifyAnnouncement(before.announcement)
      // Ignore a replayed older announcement.
      if (previous && previous.since > since) return
      const here = cache.get(node)
      const known = { partner: node, personality, announcement: bytes }
      if (before === undefined || before.partner === node) {
        if (here !== undefined) put({ ...here, ...known })
        return
      }
      if (previous) for (const listener of moveListeners) listener(announced, previous)
      table.move(before.partner, node)
      cache.delete(before.partner)
      const both = here === undefined ? before : mergeRelationships(before, here, now)
      put({ ...applyInteraction(both, 'returned', now, traits()), ...known }, 'returned')
    },
    recall(relationship) {
      if (cache.get(relationship.partner) === undefined) put(relationship)
    },
    find(id) {
      const [first, second, third] = flushedTable().like(id)
      if (first === undefined) {
        throw new AskeeError('personality/unknown-partner', `this agent has no relationship with ${id}`)
      }
      if (second === undefined) return first
      const partners = `${first.partner}, ${second.partner}${third === undefined ? '' : ' …'}`
      throw new AskeeError('personality/ambiguous-partner', `${id} matches several partners: ${partners}`)
    },
    onUnknownPersonality: listeners.add,
    onMove(listener) {
      moveListeners.add(listener)
      return () => moveListeners.delete(listener)
    },
    async start() {
      const prune = (): void =>
        tryWrite(() =>
          table.prune(confirmedTime(clock) - PARTNER_RETENTION, clock.now(), components.retained?.()),
        )
      prune()
      cancelPruning = timers.every(DAY, prune)
    },
    async stop() {
      cancelPruning()
      flush()
    },
  }
}
