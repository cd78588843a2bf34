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
import { decayed, type Evidence, type Observation } from './evidence.ts'
import { afterFault, type Fault, isProof } from './fault.ts'
import { type Cause, type Change, type KnownNode, openPages, type Pages } from './pages.ts'
import type { Proof } from './proofs/proof.ts'
import { openShelf, type Shelf } from './proofs/shelf.ts'
import { together } from './reports/heard.ts'
import { type Library, openLibrary } from './reports/library.ts'
import { reputationOf } from './reputation.ts'
import {
  acquitted,
  mayWork,
  newcomer,
  observed,
  onTrial,
  proven,
  type Standing,
  standingAt,
  suspected,
} from './standing.ts'
import { isolatedUntil } from './zones.ts'

/** One observer's memory of others, over restarts. */
export interface TrustBook extends Startable {
  observe(node: NodeId, observation: Exclude<Observation, 'wrong'>): void
  /** On disk when it returns, unless the disk fails. */
  accuse(node: NodeId, fault: Fault): void
  /** Somebody else speaks with the keys of a node: if it is known here it gets no work until that is over. */
  suspect(node: NodeId): void
  /** A person knows that nobody else does: it gets work again, unless its results were wrong. */
  acquit(node: NodeId): void
  /** Whether a proof is new here, and counts now. */
  wants(proof: Proof): boolean
  /** Isolates whom it convicts. False where it is not wanted. */
  isolate(proof: Proof): boolean
  /** Those about whom a proof counts now, the newest first. */
  convicted(): readonly NodeId[]
  /** The proofs about these, as they travel. @param nodes some of `convicted` */
  proofsOf(nodes: readonly NodeId[]): readonly Uint8Array[]
  /** What others saw, and of whom they may be told. */
  readonly reports: Library
  /** From 0 to 1: by what this node saw, and what others did. @param heard default: what they say now */
  reputation(node: NodeId, heard?: Evidence): number
  /** Whether it gets new work. */
  mayWork(node: NodeId): boolean
  /** Those that get none; one whose time is over stays until `mayWork` is asked about it. */
  readonly stopped: ReadonlySet<NodeId>
  /** Called when a node comes among these. */
  onStopped(listener: (node: NodeId) => void): void
  /** What is thought of the node now, of a newcomer too. */
  standing(node: NodeId): Standing
  /** Those in the zone `trusted`; up to date to a day. */
  readonly trusted: ReadonlySet<NodeId>
  /** Those of whom some results were judged, right or wrong: a new name costs nothing, theirs cost work. */
  readonly familiar: ReadonlySet<NodeId>
  /** All nodes, those seen last first. */
  list(): readonly KnownNode[]
  /**
   * The node of this id, or the only one whose id contains these characters.
   * @throws AskeeError `trust/unknown-node`, `trust/ambiguous-node`
   */
  find(id: string): KnownNode
  /** How it came into its zone, the oldest change first. */
  history(node: NodeId): readonly Change[]
}

export interface TrustBookComponents {
  /** Opened with TRUST_MIGRATIONS. */
  readonly database: Database
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Judged results that make a node familiar: as many right ones make it trusted. */
export const FAMILIAR = 11
/** Observations gather so long before they are written. A crash loses no more, and no fault. */
const WRITE_PERIOD: Milliseconds = 1000
const MINUTE: Milliseconds = 60_000
const DAY: Milliseconds = 24 * 3_600_000
/** From its first task to its deadline, and what clocks may differ. */
const LONGEST_CAMPAIGN: Milliseconds = 2 * DAY + 300_000
/** Of what was seen longer ago, less than a millionth would count. */
const KEPT_FOR: Milliseconds = 90 * DAY

export function createTrustBook(components: TrustBookComponents): TrustBook {
  return new StoredTrustBook(components)
}

class StoredTrustBook implements TrustBook {
  readonly #components: TrustBookComponents
  readonly #pages: Pages
  readonly #shelf: Shelf
  readonly #log: LateLog
  /** What is not on disk yet. */
  readonly #nodes = new Map<NodeId, KnownNode>()
  readonly reports: Library
  readonly trusted = new Set<NodeId>()
  readonly familiar = new Set<NodeId>()
  readonly stopped = new Set<NodeId>()
  readonly #stopListeners: ((node: NodeId) => void)[] = []
  #changes: (Change & { readonly node: NodeId })[] = []
  #endRefreshing = (): void => {}
  #cancelWrite: (() => void) | null = null

  constructor(components: TrustBookComponents) {
    this.#components = components
    this.#pages = openPages(components.database)
    this.#shelf = openShelf(components.database)
    this.#log = createLateLog(components.database)
    this.reports = openLibrary(components.database, components.clock, this.trusted)
  }

  async start(): Promise<void> {
    const { clock, timers } = this.#components
    const refresh = (): void => {
      this.#tryTo(() => this.#pages.forget(clock.now() - KEPT_FOR, clock.now()))
      this.trusted.clear()
      this.familiar.clear()
      this.stopped.clear()
      for (const known of this.list()) this.#sort(known)
    }
    refresh()
    this.#endRefreshing = timers.every(DAY, refresh)
  }

  async stop(): Promise<void> {
    this.#endRefreshing()
    this.#write()
  }

  observe(node: NodeId, observation: Exclude<Observation, 'wrong'>): void {
    const now = this.#components.clock.now()
    const before = this.#at(node)
    const isWaiting = observation === 'right' && before.standing.zone === 'monitored'
    const heard = isWaiting ? this.reports.heard().of(node).accuracy : undefined
    const after = observed(before.standing, observation, now, heard)
    if (after.zone !== before.standing.zone) this.#note(node, after, 'right-results')
    this.#keep(before, after, observation)
  }

  accuse(node: NodeId, fault: Fault): void {
    const now = this.#components.clock.now()
    const before = this.#at(node)
    const { standing: after, word } = afterFault(before, fault, (judge) => this.#isStopping(judge), now)
    const { offence, task, judges } = fault
    const about = { task, against: isProof(fault) ? null : judges.length }
    this.#changes.push({ node, at: now, zone: after.zone, cause: offence, ...about })
    this.#keep({ ...before, word }, after, 'wrong')
    this.#write()
    if (!mayWork(after)) this.#pardonStoppedBy(node)
  }

  wants({ node, at }: Proof): boolean {
    const now = this.#components.clock.now()
    const left = isolatedUntil(at) - now
    if (at > now + LONGEST_CAMPAIGN || left <= 0 || this.#shelf.has(node, now)) return false
    // Made-up nodes whose proofs are over at once would be without number.
    return (left > DAY && this.#shelf.hasRoom(now)) || this.#hasWorked(node)
  }

  isolate(proof: Proof): boolean {
    if (!this.wants(proof)) return false
    const { node, at } = proof
    const now = this.#components.clock.now()
    const known = this.#read(node)
    const before = known?.standing ?? newcomer(now)
    const standing = proven(before, now, at)
    if (standingAt(before, now).zone !== 'isolated') this.#note(node, standing, 'broken-commitment')
    this.#nodes.set(node, { node, counts: known?.counts ?? {}, standing, word: null })
    this.#sort({ node, counts: {}, standing, word: null })
    this.#tryTo(() => this.#shelf.put(proof, isolatedUntil(at), now))
    this.#write()
    this.#pardonStoppedBy(node)
    return true
  }

  convicted(): readonly NodeId[] {
    return this.#shelf.nodes(this.#components.clock.now())
  }

  proofsOf(nodes: readonly NodeId[]): readonly Uint8Array[] {
    return this.#shelf.read(nodes)
  }

  /** Others are isolated here on proofs alone. */
  #hasWorked(node: NodeId): boolean {
    const known = this.#read(node)
    return known !== undefined && Object.keys(known.counts).length > 0
  }

  /** Whoever was stopped on the word of a node that is found out gets work again. */
  #pardonStoppedBy(node: NodeId): void {
    for (const stopped of this.#stoppedBy(node)) this.#pardon(stopped)
    this.#write()
  }

  #isStopping(judge: NodeId): boolean {
    return this.#stoppedBy(judge).length > 0
  }

  #stoppedBy(node: NodeId): readonly KnownNode[] {
    return this.#pages
      .stoppedBy(node)
      .filter(({ standing }) => standingAt(standing, this.#components.clock.now()).zone === 'quarantined')
  }

  /** On whose word it was stopped gave a wrong result itself. */
  #pardon(stopped: KnownNode): void {
    const standing = onTrial(stopped.standing, this.#components.clock.now())
    this.#note(stopped.node, standing, 'pardoned')
    this.#nodes.set(stopped.node, { ...stopped, standing, word: null })
  }

  suspect(node: NodeId): void {
    if (this.#read(node) === undefined) return
    const now = this.#components.clock.now()
    const before = this.#at(node)
    const standing = suspected(before.standing, now)
    const isNew = standing.zone !== before.standing.zone
    // Each of its messages says so again.
    if (!isNew && (standing.until ?? 0) - (before.standing.until ?? 0) < MINUTE) return
    if (isNew) this.#note(node, standing, 'unlike-itself')
    this.#put({ ...before, standing })
  }

  acquit(node: NodeId): void {
    if (this.standing(node).zone !== 'quarantined') return
    const known = this.#at(node)
    const standing = acquitted(known.standing, this.#components.clock.now())
    if (!mayWork(standing)) return
    this.#note(node, standing, 'accepted')
    this.#put({ ...known, standing, word: null })
  }

  standing(node: NodeId): Standing {
    const now = this.#components.clock.now()
    const known = this.#read(node)
    return known === undefined ? newcomer(now) : standingAt(known.standing, now)
  }

  reputation(node: NodeId, heard = this.reports.heard().of(node)): number {
    const own = decayed(this.standing(node).evidence, this.#components.clock.now())
    // A word costs less than the work that it would take from others: it may only raise.
    return Math.max(reputationOf(own), reputationOf(together(own, heard)))
  }

  mayWork(node: NodeId): boolean {
    const may = mayWork(this.standing(node))
    if (may) this.stopped.delete(node)
    return may
  }

  #read(node: NodeId): KnownNode | undefined {
    return this.#nodes.get(node) ?? this.#pages.read(node)
  }

  list(): readonly KnownNode[] {
    this.#write()
    const now = this.#components.clock.now()
    return this.#pages.all().map((known) => ({ ...known, standing: standingAt(known.standing, now) }))
  }

  find(id: string): KnownNode {
    const found = this.list().filter(({ node }) => node.includes(id))
    const [first, second] = found
    if (first === undefined)
      throw new AskeeError('trust/unknown-node', `no node ${id} has computed for this one`)
    if (second === undefined) return first
    throw new AskeeError(
      'trust/ambiguous-node',
      `${id} matches ${found.length} nodes: ${first.node}, ${second.node}${found.length > 2 ? ' …' : ''}`,
    )
  }

  history(node: NodeId): readonly Change[] {
    this.#write()
    const known = this.#pages.read(node)
    if (known === undefined) return []
    const { zone, since } = standingAt(known.standing, this.#components.clock.now())
    const written = this.#pages.changes(node)
    if (zone === known.standing.zone) return written
    return [...written, { at: since, zone, cause: 'time', task: null, against: null }]
  }

  onStopped(listener: (node: NodeId) => void): void {
    this.#stopListeners.push(listener)
  }

  /** As it stands now; what time alone changed is noted. */
  #at(node: NodeId): KnownNode {
    const now = this.#components.clock.now()
    const known = this.#read(node)
    if (known === undefined) {
      const standing = newcomer(now)
      this.#note(node, standing, 'first-seen')
      return { node, standing, counts: {}, word: null }
    }
    const standing = standingAt(known.standing, now)
    if (standing.zone === known.standing.zone) return { ...known, standing }
    this.#note(node, standing, 'time')
    return { ...known, standing, word: null }
  }

  #note(node: NodeId, { zone, since }: Standing, cause: Cause): void {
    this.#changes.push({ node, at: since, zone, cause, task: null, against: null })
  }

  #keep({ node, counts, word }: KnownNode, standing: Standing, observation: Observation): void {
    const count = (counts[observation] ?? 0) + 1
    this.#put({ node, standing, counts: { ...counts, [observation]: count }, word })
  }

  #put(known: KnownNode): void {
    this.#nodes.set(known.node, known)
    this.#sort(known)
    this.#cancelWrite ??= this.#components.timers.after(WRITE_PERIOD, () =>
      // A loss of power may take the last half a minute of it; what was decided about a node is written at once.
      this.#tryTo(() => this.#log.late(() => this.#write())),
    )
  }

  #sort({ node, standing, counts }: KnownNode): void {
    if (standing.zone === 'trusted') this.trusted.add(node)
    else this.trusted.delete(node)
    if (mayWork(standing)) this.stopped.delete(node)
    else if (!this.stopped.has(node)) {
      this.stopped.add(node)
      for (const listener of this.#stopListeners) listener(node)
    }
    if ((counts.right ?? 0) + (counts.wrong ?? 0) >= FAMILIAR) this.familiar.add(node)
  }

  #write(): void {
    this.#cancelWrite?.()
    this.#cancelWrite = null
    if (this.#nodes.size === 0) return
    this.#tryTo(() => {
      this.#pages.write(this.#nodes.values(), this.#changes, this.#components.clock.now())
      this.#nodes.clear()
      this.#changes = []
    })
  }

  /** With a full disk the work goes on, and what was seen waits in memory. */
  #tryTo(act: () => void): void {
    try {
      act()
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'the trust book could not be written')
    }
  }
}
