import {
  AskeeError,
  type Clock,
  errorText,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
} from '@askee/core'
import { createDeferredSync, type Database, type DeferredSync } from '@askee/store'
import { type PersonalityAnnouncement, verifyAnnouncement } from './announcement.ts'
import { type CacheStats, TieredCache } from './cache.ts'
import {
  applyInteraction,
  type InteractionCounts,
  type InteractionKind,
  mergeRelationships,
  newRelationship,
  type PartnerRelationship,
  type PenaltyScalingTraits,
} from './relationship.ts'
import { openRelationshipTable, type PastInteraction, type RelationshipTable } from './relationship-table.ts'

export interface RelationshipStoreComponents {
  /** A database that was opened with `PERSONALITY_MIGRATIONS`. */
  readonly database: Database
  readonly temper: () => PenaltyScalingTraits
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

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
  /** The number of lookups served by each cache tier. */
  use(): CacheStats
  /** Registers a listener for interactions with partners whose personality is unknown. */
  onStranger(listener: (partner: NodeId) => void): () => void
}

/** Interactions are written to disk in batches at this interval. A crash loses at most one batch. */
const WRITE_PERIOD: Milliseconds = 5000
const DAY: Milliseconds = 24 * 3_600_000
/** Partners not seen for this long are deleted. */
const RETENTION: Milliseconds = 90 * DAY

export function createRelationshipStore(components: RelationshipStoreComponents): RelationshipStore {
  return new StoredRelationships(components)
}

class StoredRelationships implements RelationshipStore {
  readonly #components: RelationshipStoreComponents
  readonly #table: RelationshipTable
  readonly #log: DeferredSync
  readonly #cache: TieredCache<NodeId, PartnerRelationship>
  /** Relationships that are not yet written to disk, each with its interactions since the last write. */
  readonly #changed = new Map<NodeId, readonly [PartnerRelationship, InteractionCounts]>()
  readonly #listeners = new Set<(partner: NodeId) => void>()
  #cancelWrite: (() => void) | null = null
  #cancelPruning = (): void => {}

  constructor(components: RelationshipStoreComponents) {
    this.#components = components
    this.#table = openRelationshipTable(components.database)
    this.#log = createDeferredSync(components.database)
    this.#cache = new TieredCache(
      components.clock,
      (partner) => this.#changed.get(partner)?.[0] ?? this.#table.read(partner),
    )
  }

  async start(): Promise<void> {
    const { clock, timers } = this.#components
    const prune = (): void => this.#tryWrite(() => this.#table.prune(clock.now() - RETENTION, clock.now()))
    prune()
    this.#cancelPruning = timers.every(DAY, prune)
  }

  async stop(): Promise<void> {
    this.#cancelPruning()
    this.#flush()
  }

  observe(partner: NodeId, interaction: InteractionKind): void {
    const { clock, temper } = this.#components
    const now = clock.now()
    const before = this.#cache.get(partner)
    this.#put(
      applyInteraction(before ?? newRelationship(partner, now), interaction, now, temper()),
      interaction,
    )
    if (before?.personality == null) for (const listener of this.#listeners) listener(partner)
  }

  get(partner: NodeId): PartnerRelationship | undefined {
    return this.#cache.get(partner)
  }

  of(personality: NodeId): PartnerRelationship | undefined {
    this.#flush()
    return this.#table.of(personality)
  }

  recognise({ node, personality, since, bytes }: PersonalityAnnouncement): void {
    const { clock, temper } = this.#components
    const now = clock.now()
    const before = this.of(personality)
    // Ignore a replayed older announcement.
    if (before?.announcement != null && verifyAnnouncement(before.announcement).since > since) return
    const here = this.#cache.get(node)
    const known = { partner: node, personality, announcement: bytes }
    if (before === undefined || before.partner === node) {
      if (here !== undefined) this.#put({ ...here, ...known })
      return
    }
    this.#table.move(before.partner, node)
    this.#cache.delete(before.partner)
    const both = here === undefined ? before : mergeRelationships(before, here, now)
    this.#put({ ...applyInteraction(both, 'returned', now, temper()), ...known }, 'returned')
  }

  recall(relationship: PartnerRelationship): void {
    if (this.#cache.get(relationship.partner) === undefined) this.#put(relationship)
  }

  recent(count: number): readonly PartnerRelationship[] {
    this.#flush()
    return this.#table.recent(count)
  }

  find(id: string): PartnerRelationship {
    this.#flush()
    const found = this.#table.like(id)
    const [first, second] = found
    if (first === undefined) {
      throw new AskeeError('personality/unknown-partner', `this agent has no relationship with ${id}`)
    }
    if (second === undefined) return first
    throw new AskeeError(
      'personality/ambiguous-partner',
      `${id} matches several partners: ${first.partner}, ${second.partner}${found.length > 2 ? ' …' : ''}`,
    )
  }

  history(partner: NodeId): readonly PastInteraction[] {
    this.#flush()
    return this.#table.history(partner)
  }

  use(): CacheStats {
    return this.#cache.use()
  }

  onStranger(listener: (partner: NodeId) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  #put(relationship: PartnerRelationship, interaction?: InteractionKind): void {
    const { partner } = relationship
    const happened: InteractionCounts = this.#changed.get(partner)?.[1] ?? {}
    const more = interaction === undefined ? {} : { [interaction]: (happened[interaction] ?? 0) + 1 }
    this.#cache.set(partner, relationship)
    this.#changed.set(partner, [relationship, { ...happened, ...more }])
    this.#cancelWrite ??= this.#components.timers.after(WRITE_PERIOD, () => this.#flush())
  }

  #flush(): void {
    this.#cancelWrite?.()
    this.#cancelWrite = null
    if (this.#changed.size === 0) return
    this.#tryWrite(() => {
      // A power loss may drop the last 30 seconds of these writes.
      this.#log.late(() => this.#table.write(this.#changed.values(), this.#components.clock.now()))
      this.#changed.clear()
    })
  }

  /** Logs a write error instead of throwing. On a full disk, changes stay in memory. */
  #tryWrite(write: () => void): void {
    try {
      write()
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'relationships could not be written')
    }
  }
}
