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
import { createLateLog, type Database, type LateLog } from '@askee/store'
import { type Announcement, verifyAnnouncement } from './announcement.ts'
import { type CacheUse, TieredCache } from './cache.ts'
import { openPages, type Pages, type PastInteraction } from './pages.ts'
import {
  type Counts,
  evolved,
  type Interaction,
  merged,
  type Relationship,
  stranger,
  type Temper,
} from './relationship.ts'

export interface RelationshipsComponents {
  /** Opened with PERSONALITY_MIGRATIONS. */
  readonly database: Database
  readonly temper: () => Temper
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Everybody this agent had to do with. */
export interface Relationships extends Startable {
  observe(partner: NodeId, interaction: Interaction): void
  get(partner: NodeId): Relationship | undefined
  /** The one with this personality, on whichever node. */
  of(personality: NodeId): Relationship | undefined
  /**
   * A partner's personality says where it lives. When that is another node than before, the relationship goes with it. A
   * stranger is not remembered for that alone.
   */
  recognise(announcement: Announcement): void
  /** Takes what was lost here and came back, unless there is something already. */
  recall(relationship: Relationship): void
  /** Those seen last first, at most so many. */
  recent(count: number): readonly Relationship[]
  /**
   * The one with the node of this id, or the only one whose id contains these characters.
   * @throws AskeeError `personality/unknown-partner`, `personality/ambiguous-partner`
   */
  find(id: string): Relationship
  /** What happened, the oldest first. */
  history(partner: NodeId): readonly PastInteraction[]
  /** Where relationships were found so far: in memory or on disk. */
  use(): CacheUse
  /** Called for each interaction with somebody whose personality is not known. */
  onStranger(listener: (partner: NodeId) => void): () => void
}

/** Interactions gather so long before they are written: a crash loses no more. */
const WRITE_PERIOD: Milliseconds = 5000
const DAY: Milliseconds = 24 * 3_600_000
/** Nothing is left of who was not seen for so long. */
const KEPT_FOR: Milliseconds = 90 * DAY

export function createRelationships(components: RelationshipsComponents): Relationships {
  return new StoredRelationships(components)
}

class StoredRelationships implements Relationships {
  readonly #components: RelationshipsComponents
  readonly #pages: Pages
  readonly #log: LateLog
  readonly #cache: TieredCache<NodeId, Relationship>
  /** What is not on disk yet, with what happened since. */
  readonly #changed = new Map<NodeId, readonly [Relationship, Counts]>()
  readonly #listeners = new Set<(partner: NodeId) => void>()
  #cancelWrite: (() => void) | null = null
  #endForgetting = (): void => {}

  constructor(components: RelationshipsComponents) {
    this.#components = components
    this.#pages = openPages(components.database)
    this.#log = createLateLog(components.database)
    this.#cache = new TieredCache(
      components.clock,
      (partner) => this.#changed.get(partner)?.[0] ?? this.#pages.read(partner),
    )
  }

  async start(): Promise<void> {
    const { clock, timers } = this.#components
    const forget = (): void => this.#tryTo(() => this.#pages.forget(clock.now() - KEPT_FOR, clock.now()))
    forget()
    this.#endForgetting = timers.every(DAY, forget)
  }

  async stop(): Promise<void> {
    this.#endForgetting()
    this.#write()
  }

  observe(partner: NodeId, interaction: Interaction): void {
    const { clock, temper } = this.#components
    const now = clock.now()
    const before = this.#cache.get(partner)
    this.#keep(evolved(before ?? stranger(partner, now), interaction, now, temper()), interaction)
    if (before?.personality == null) for (const listener of this.#listeners) listener(partner)
  }

  get(partner: NodeId): Relationship | undefined {
    return this.#cache.get(partner)
  }

  of(personality: NodeId): Relationship | undefined {
    this.#write()
    return this.#pages.of(personality)
  }

  recognise({ node, personality, since, bytes }: Announcement): void {
    const { clock, temper } = this.#components
    const now = clock.now()
    const before = this.of(personality)
    // An older word of it, told again.
    if (before?.announcement != null && verifyAnnouncement(before.announcement).since > since) return
    const here = this.#cache.get(node)
    const known = { partner: node, personality, announcement: bytes }
    if (before === undefined || before.partner === node) {
      if (here !== undefined) this.#keep({ ...here, ...known })
      return
    }
    this.#pages.move(before.partner, node)
    this.#cache.delete(before.partner)
    const both = here === undefined ? before : merged(before, here, now)
    this.#keep({ ...evolved(both, 'returned', now, temper()), ...known }, 'returned')
  }

  recall(relationship: Relationship): void {
    if (this.#cache.get(relationship.partner) === undefined) this.#keep(relationship)
  }

  recent(count: number): readonly Relationship[] {
    this.#write()
    return this.#pages.recent(count)
  }

  find(id: string): Relationship {
    this.#write()
    const found = this.#pages.like(id)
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
    this.#write()
    return this.#pages.history(partner)
  }

  use(): CacheUse {
    return this.#cache.use()
  }

  onStranger(listener: (partner: NodeId) => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  #keep(relationship: Relationship, interaction?: Interaction): void {
    const { partner } = relationship
    const happened: Counts = this.#changed.get(partner)?.[1] ?? {}
    const more = interaction === undefined ? {} : { [interaction]: (happened[interaction] ?? 0) + 1 }
    this.#cache.set(partner, relationship)
    this.#changed.set(partner, [relationship, { ...happened, ...more }])
    this.#cancelWrite ??= this.#components.timers.after(WRITE_PERIOD, () => this.#write())
  }

  #write(): void {
    this.#cancelWrite?.()
    this.#cancelWrite = null
    if (this.#changed.size === 0) return
    this.#tryTo(() => {
      // A loss of power may take the last half a minute of it.
      this.#log.late(() => this.#pages.write(this.#changed.values(), this.#components.clock.now()))
      this.#changed.clear()
    })
  }

  /** With a full disk what happened waits in memory. */
  #tryTo(act: () => void): void {
    try {
      act()
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'relationships could not be written')
    }
  }
}
