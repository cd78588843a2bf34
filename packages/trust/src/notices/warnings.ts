import {
  type Clock,
  getOrInsert,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Startable,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { DAY, SECOND } from '@askee/core/units'
import type { TrustStore } from '../api.ts'
import { isolatedUntil } from '../zones.ts'
import type { NoticeSource, NoticeStore } from './notice-store.ts'

/** For this long after a dismissal, unfollowed issuers cause no warning about the same volunteer, because identities are free. */
const QUIET_PERIOD: Milliseconds = 7 * DAY
/** Notices that arrive within this time share a line of the log. */
const LOG_DELAY: Milliseconds = SECOND
const MAX_LOGGED_IDS = 8

/** One issuer's notices about this node's volunteers, on which the user has not acted. */
export interface VolunteerWarning {
  readonly issuer: NodeId
  readonly source: Exclude<NoticeSource, 'own'>
  readonly volunteers: readonly NodeId[]
  /** When the newest of the notices was signed. */
  readonly at: Timestamp
  readonly until: Timestamp
}

/** When the warnings about each volunteer were dismissed. */
export type Dismissals = [volunteer: string, at: Timestamp][]

export interface VolunteerWarningsComponents {
  readonly store: Pick<NoticeStore, 'about' | 'sourceOf' | 'added'>
  readonly trust: Pick<TrustStore, 'watched' | 'onProbation'>
  /** Returns those of the nodes that are volunteers of this one. */
  readonly selectVolunteers: (nodes: ReadonlySet<NodeId>) => readonly NodeId[]
  readonly dismissals: { read(): Dismissals | undefined; write(all: Dismissals): void }
  readonly clock: Pick<Clock, 'now'>
  readonly timers: Pick<Timers, 'after'>
  readonly logger: Logger
}

/** Derives the user's warnings from the stored notices, so a warning ends with its notice or with its volunteer's membership. */
export class VolunteerWarnings implements Startable {
  readonly #components: VolunteerWarningsComponents
  readonly #dismissed: Map<string, Timestamp>
  /** For each volunteer, whether its last logged warning came from a followed requester. */
  readonly #logged = new Map<NodeId, boolean>()
  #unsubscribe: (() => void) | undefined
  #cancelLog: (() => void) | undefined

  constructor(components: VolunteerWarningsComponents) {
    this.#components = components
    this.#dismissed = new Map(components.dismissals.read())
  }

  async start(): Promise<void> {
    this.#unsubscribe = this.#components.store.added.add(() => this.#scheduleLog())
  }

  async stop(): Promise<void> {
    this.#unsubscribe?.()
    this.#cancelLog?.()
    this.#unsubscribe = this.#cancelLog = undefined
  }

  /** The warnings, those of followed requesters first. */
  list(): VolunteerWarning[] {
    const { store, trust, selectVolunteers, clock } = this.#components
    if (trust.watched.size === 0) return []
    const now = clock.now()
    const byIssuer = new Map<
      NodeId,
      VolunteerWarning & { at: Timestamp; until: Timestamp; volunteers: NodeId[] }
    >()
    for (const node of selectVolunteers(trust.watched)) {
      const dismissed = this.#dismissed.get(node) ?? Number.NEGATIVE_INFINITY
      for (const { issuer, at, until } of store.about(node)) {
        const source = store.sourceOf(issuer)
        if (source === 'own' || at <= dismissed) continue
        // A followed requester's notice matters until the volunteer has passed its audits, and makes the others moot.
        const isMoot = trust.onProbation.has(node) === (source === 'other')
        if (isMoot || (source === 'other' && now < dismissed + QUIET_PERIOD)) continue
        const warning = getOrInsert(byIssuer, issuer, () => ({ issuer, source, volunteers: [], at, until }))
        if (warning.volunteers.at(-1) !== node) warning.volunteers.push(node)
        warning.at = Math.max(warning.at, at)
        warning.until = Math.max(warning.until, until)
      }
    }
    const rank = ({ source }: VolunteerWarning): number => Number(source === 'other')
    return [...byIssuer.values()].sort((a, b) => rank(a) - rank(b))
  }

  /** Ends the present warnings of one issuer, or of all. The notices keep their effect. */
  dismiss(issuer?: NodeId): void {
    const now = this.#components.clock.now()
    const chosen = this.list().filter((warning) => issuer === undefined || warning.issuer === issuer)
    if (chosen.length === 0) return
    for (const [node, at] of this.#dismissed) if (isolatedUntil(at) < now) this.#dismissed.delete(node)
    for (const { volunteers, at } of chosen)
      for (const node of volunteers)
        this.#dismissed.set(node, Math.max(now, at, this.#dismissed.get(node) ?? 0))
    this.#components.dismissals.write([...this.#dismissed])
  }

  /** Records that a node has offered to work, because a notice may have named it before it was a volunteer. O(1). */
  recordOffer(node: NodeId): void {
    if (this.#components.trust.watched.has(node) && !this.#logged.has(node)) this.#scheduleLog()
  }

  #scheduleLog(): void {
    this.#cancelLog ??= this.#components.timers.after(LOG_DELAY, () => {
      this.#cancelLog = undefined
      this.#log()
    })
  }

  /** Logs each volunteer once, however many unfollowed issuers name it. */
  #log(): void {
    const { trust, logger } = this.#components
    for (const node of this.#logged.keys()) if (!trust.watched.has(node)) this.#logged.delete(node)
    for (const { issuer, source, volunteers } of this.list()) {
      const isFollowed = source !== 'other'
      const fresh = volunteers.filter((node) => this.#logged.get(node) !== isFollowed)
      if (fresh.length === 0) continue
      for (const node of fresh) this.#logged.set(node, isFollowed)
      const effect = isFollowed
        ? 'it gets no work until it passes audits'
        : `if you know that project, follow it: askee trust follow ${issuer}`
      logger.warn(
        { issuer, volunteers: fresh.slice(0, MAX_LOGGED_IDS), count: fresh.length },
        `another project reports a wrong result from a volunteer of yours; ${effect}`,
      )
    }
  }
}
