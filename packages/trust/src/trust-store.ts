import {
  AskeeError,
  type Clock,
  errorText,
  type Logger,
  type Milliseconds,
  type NodeId,
  type Startable,
  silentLogger,
  type Timers,
} from '@askee/core'
import { createDeferredSync, type Database } from '@askee/store'
import { createEmptyEvidence, decayEvidence, type Evidence, type Observation } from './evidence.ts'
import { applyMisbehavior, isProvenMisbehavior, type NodeMisbehavior } from './fault.ts'
import {
  createMemoryNodeTable,
  type KnownNode,
  type NodeTable,
  openNodeTable,
  type ZoneChange,
  type ZoneChangeCause,
} from './node-table.ts'
import type { Proof } from './proofs/proof.ts'
import { openProofTable, type ProofTable } from './proofs/proof-table.ts'
import { combineEvidence } from './reports/aggregate.ts'
import { openReportStore, type ReportStore } from './reports/report-store.ts'
import { reputationOf } from './reputation.ts'
import {
  applyObservation,
  initialTrustState,
  isolateAfterProof,
  liftImpostorQuarantine,
  mayWork,
  quarantineSuspectedImpostor,
  resetAccuracy,
  type TrustState,
  trustStateAt,
} from './trust-state.ts'
import { isolatedUntil } from './zones.ts'

/** This node's persistent record of how other nodes behaved. */
export interface TrustStore extends Startable {
  observe(node: NodeId, observation: Exclude<Observation, 'wrong'>): void
  /** Records a node's misbehavior. The record is on disk before this returns, unless the disk fails. */
  accuse(node: NodeId, fault: NodeMisbehavior): void
  /** Quarantines a known node because an impostor seems to be using its keys. */
  suspect(node: NodeId): void
  /** Dismisses an impostor alarm. The node gets work again unless it also gave wrong results. */
  acquit(node: NodeId): void
  /** Whether a proof is new, still valid, and worth storing. */
  wants(proof: Proof): boolean
  /** Isolates the node that a proof convicts. Returns false if `wants` rejects the proof. */
  isolate(proof: Proof): boolean
  /** Nodes with an unexpired proof against them, newest first. */
  convicted(): readonly NodeId[]
  /** The encoded proofs against these nodes, which must come from `convicted`. */
  proofsOf(nodes: readonly NodeId[]): readonly Uint8Array[]
  /** Reports from other nodes, and which nodes this one may report on. */
  readonly reports: ReportStore
  /**
   * A node's reputation from 0 to 1, based on this node's observations and on the reports of other nodes.
   * @param reported what other nodes reported about `node`; by default taken from the stored reports
   */
  reputation(node: NodeId, reported?: Evidence): number
  mayWork(node: NodeId): boolean
  /** Nodes excluded from work. A node whose exclusion has expired stays in the set until `mayWork` is called for that node. */
  readonly stopped: ReadonlySet<NodeId>
  /** Registers a listener for nodes that are added to `stopped`. */
  onStopped(listener: (node: NodeId) => void): void
  /** The node's current trust state. An unknown node has the initial state. */
  standing(node: NodeId): TrustState
  /** Nodes in the `trusted` zone. Once a day, nodes whose good results have become too old are removed from the set. */
  readonly trusted: ReadonlySet<NodeId>
  /** Nodes with at least `NEWCOMER_RESULT_THRESHOLD` judged results. An attacker cannot create such nodes without doing real work. */
  readonly familiar: ReadonlySet<NodeId>
  /** All known nodes, most recently seen first. */
  list(): readonly KnownNode[]
  /**
   * Finds the only node whose id contains `id`.
   * @throws AskeeError `trust/unknown-node`, `trust/ambiguous-node`
   */
  find(id: string): KnownNode
  /** The node's zone changes, oldest first. */
  history(node: NodeId): readonly ZoneChange[]
}

/** The part of a trust store that campaigns read and update. */
export type CampaignTrustStore = Pick<
  TrustStore,
  'observe' | 'accuse' | 'reputation' | 'mayWork' | 'standing' | 'stopped' | 'trusted' | 'familiar'
>

export interface TrustStoreComponents {
  /** Opened with TRUST_MIGRATIONS. */
  readonly database: Database
  readonly clock: Clock
  readonly timers: Timers
  readonly logger: Logger
}

/** Number of judged results after which a node is no longer a newcomer. If all of them were correct, the node is trusted. */
export const NEWCOMER_RESULT_THRESHOLD = 11
/** Observations are written in batches at this interval, so a crash loses at most one batch. Misbehavior is written at once. */
const WRITE_PERIOD: Milliseconds = 1000
const MINUTE: Milliseconds = 60_000
const DAY: Milliseconds = 24 * 3_600_000
/**
 * How far in the future a proof's timestamp may lie. This is the maximum duration of a campaign that has no manifest extension,
 * plus an allowance for clock skew.
 */
const MAX_CAMPAIGN_DURATION: Milliseconds = 2 * DAY + 300_000
/** How long the record of a node that is no longer seen is kept. By then its evidence has decayed to less than a millionth. */
const RETENTION: Milliseconds = 90 * DAY

export function createTrustStore({ database, ...components }: TrustStoreComponents): TrustStore {
  const log = createDeferredSync(database)
  return new TableTrustStore(components, {
    nodes: openNodeTable(database),
    proofs: openProofTable(database),
    reports: (trusted) => openReportStore(database, components.clock, trusted),
    writeLate: (write) => log.late(write),
  })
}

/** Creates an in-memory trust store for simulations. It applies the same rules, without reports or proofs. */
export function createMemoryTrustStore(clock: Pick<Clock, 'now'>): CampaignTrustStore {
  const never = () => () => {}
  const unreported = { of: () => createEmptyEvidence(clock.now()) }
  return new TableTrustStore(
    { clock, timers: { after: never, every: never }, logger: silentLogger },
    {
      nodes: createMemoryNodeTable(),
      proofs: { has: () => false, hasCapacity: () => false, put() {}, nodes: () => [], read: () => [] },
      reports: () => ({ heard: () => unreported }),
      writeLate: (write) => write(),
    },
  )
}

interface ReportSource {
  heard(): { of(node: NodeId): Evidence }
}

interface Tables<Reports> {
  readonly nodes: NodeTable
  readonly proofs: ProofTable
  reports(trusted: ReadonlySet<NodeId>): Reports
  /** Runs a write without waiting for the disk to sync. */
  writeLate(write: () => void): void
}

interface Ports {
  readonly clock: Pick<Clock, 'now'>
  readonly timers: Pick<Timers, 'after' | 'every'>
  readonly logger: Logger
}

class TableTrustStore<Reports extends ReportSource> implements Omit<TrustStore, 'reports'> {
  readonly #components: Ports
  readonly #nodeTable: NodeTable
  readonly #proofTable: ProofTable
  readonly #writeLate: Tables<Reports>['writeLate']
  /** Changes that are not yet written to disk. */
  readonly #dirty = new Map<NodeId, KnownNode>()
  readonly reports: Reports
  readonly trusted = new Set<NodeId>()
  readonly familiar = new Set<NodeId>()
  readonly stopped = new Set<NodeId>()
  readonly #stopListeners: ((node: NodeId) => void)[] = []
  #changes: (ZoneChange & { readonly node: NodeId })[] = []
  #cancelRefresh = (): void => {}
  #cancelWrite: (() => void) | null = null

  constructor(components: Ports, tables: Tables<Reports>) {
    this.#components = components
    this.#nodeTable = tables.nodes
    this.#proofTable = tables.proofs
    this.#writeLate = tables.writeLate
    this.reports = tables.reports(this.trusted)
  }

  async start(): Promise<void> {
    const { clock, timers } = this.#components
    const refresh = (): void => {
      this.#tryWrite(() => this.#nodeTable.prune(clock.now() - RETENTION, clock.now()))
      this.trusted.clear()
      this.familiar.clear()
      this.stopped.clear()
      for (const known of this.list()) this.#updateIndexes(known)
    }
    refresh()
    this.#cancelRefresh = timers.every(DAY, refresh)
  }

  async stop(): Promise<void> {
    this.#cancelRefresh()
    this.#flush()
  }

  observe(node: NodeId, observation: Exclude<Observation, 'wrong'>): void {
    const now = this.#components.clock.now()
    const before = this.#current(node)
    const isWaiting = observation === 'right' && before.standing.zone === 'monitored'
    const reported = isWaiting ? this.reports.heard().of(node).accuracy : undefined
    const after = applyObservation(before.standing, observation, now, reported)
    if (after.zone !== before.standing.zone) this.#recordChange(node, after, 'right-results')
    this.#recordObservation(before, after, observation)
  }

  accuse(node: NodeId, fault: NodeMisbehavior): void {
    const now = this.#components.clock.now()
    const before = this.#current(node)
    const { standing: after, word } = applyMisbehavior(
      before,
      fault,
      (judge) => this.#hasQuarantined(judge),
      now,
    )
    const { offence, task, judges } = fault
    const about = { task, against: isProvenMisbehavior(fault) ? null : judges.length }
    this.#changes.push({ node, at: now, zone: after.zone, cause: offence, ...about })
    this.#recordObservation({ ...before, word }, after, 'wrong')
    this.#flush()
    if (!mayWork(after)) this.#pardonQuarantinedBy(node)
  }

  wants({ node, at }: Proof): boolean {
    const now = this.#components.clock.now()
    const left = isolatedUntil(at) - now
    if (at > now + MAX_CAMPAIGN_DURATION || left <= 0 || this.#proofTable.has(node, now)) return false
    // Reject nearly expired proofs about unknown nodes: they would free their slot at once and allow
    // unbounded churn.
    return (left > DAY && this.#proofTable.hasCapacity(now)) || this.#hasWorked(node)
  }

  isolate(proof: Proof): boolean {
    if (!this.wants(proof)) return false
    const { node, at } = proof
    const now = this.#components.clock.now()
    const known = this.#read(node)
    const before = known?.standing ?? initialTrustState(now)
    const standing = isolateAfterProof(before, now, at)
    if (trustStateAt(before, now).zone !== 'isolated') this.#recordChange(node, standing, 'broken-commitment')
    this.#dirty.set(node, { node, counts: known?.counts ?? {}, standing, word: null })
    this.#updateIndexes({ node, counts: {}, standing, word: null })
    this.#tryWrite(() => this.#proofTable.put(proof, isolatedUntil(at), now))
    this.#flush()
    this.#pardonQuarantinedBy(node)
    return true
  }

  convicted(): readonly NodeId[] {
    return this.#proofTable.nodes(this.#components.clock.now())
  }

  proofsOf(nodes: readonly NodeId[]): readonly Uint8Array[] {
    return this.#proofTable.read(nodes)
  }

  /** Whether the node has worked for this one, as opposed to being known only from a proof. */
  #hasWorked(node: NodeId): boolean {
    const known = this.#read(node)
    return known !== undefined && Object.keys(known.counts).length > 0
  }

  /** Releases the nodes that `node` put in quarantine with its vote. Called when `node` is itself found faulty. */
  #pardonQuarantinedBy(node: NodeId): void {
    for (const stopped of this.#quarantinedBy(node)) this.#pardon(stopped)
    this.#flush()
  }

  #hasQuarantined(judge: NodeId): boolean {
    return this.#quarantinedBy(judge).length > 0
  }

  #quarantinedBy(node: NodeId): readonly KnownNode[] {
    return this.#nodeTable
      .quarantinedBy(node)
      .filter(({ standing }) => trustStateAt(standing, this.#components.clock.now()).zone === 'quarantined')
  }

  /** Releases a node whose accuser turned out to be faulty. */
  #pardon(stopped: KnownNode): void {
    const standing = resetAccuracy(stopped.standing, this.#components.clock.now())
    this.#recordChange(stopped.node, standing, 'pardoned')
    this.#dirty.set(stopped.node, { ...stopped, standing, word: null })
  }

  suspect(node: NodeId): void {
    if (this.#read(node) === undefined) return
    const now = this.#components.clock.now()
    const before = this.#current(node)
    const standing = quarantineSuspectedImpostor(before.standing, now)
    const isNew = standing.zone !== before.standing.zone
    // Every message of an impostor repeats the alarm, so write at most once a minute.
    if (!isNew && (standing.until ?? 0) - (before.standing.until ?? 0) < MINUTE) return
    if (isNew) this.#recordChange(node, standing, 'unlike-itself')
    this.#put({ ...before, standing })
  }

  acquit(node: NodeId): void {
    if (this.standing(node).zone !== 'quarantined') return
    const known = this.#current(node)
    const standing = liftImpostorQuarantine(known.standing, this.#components.clock.now())
    if (!mayWork(standing)) return
    this.#recordChange(node, standing, 'accepted')
    this.#put({ ...known, standing, word: null })
  }

  standing(node: NodeId): TrustState {
    const now = this.#components.clock.now()
    const known = this.#read(node)
    return known === undefined ? initialTrustState(now) : trustStateAt(known.standing, now)
  }

  reputation(node: NodeId, reported = this.reports.heard().of(node)): number {
    const own = decayEvidence(this.standing(node).evidence, this.#components.clock.now())
    // Reports are cheap to make, so they may raise a reputation but never lower it.
    return Math.max(reputationOf(own), reputationOf(combineEvidence(own, reported)))
  }

  mayWork(node: NodeId): boolean {
    const may = mayWork(this.standing(node))
    if (may) this.stopped.delete(node)
    return may
  }

  #read(node: NodeId): KnownNode | undefined {
    return this.#dirty.get(node) ?? this.#nodeTable.read(node)
  }

  list(): readonly KnownNode[] {
    this.#flush()
    const now = this.#components.clock.now()
    return this.#nodeTable.all().map((known) => ({ ...known, standing: trustStateAt(known.standing, now) }))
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

  history(node: NodeId): readonly ZoneChange[] {
    this.#flush()
    const known = this.#nodeTable.read(node)
    if (known === undefined) return []
    const { zone, since } = trustStateAt(known.standing, this.#components.clock.now())
    const written = this.#nodeTable.changes(node)
    if (zone === known.standing.zone) return written
    return [...written, { at: since, zone, cause: 'time', task: null, against: null }]
  }

  onStopped(listener: (node: NodeId) => void): void {
    this.#stopListeners.push(listener)
  }

  /** Returns the node's current record, and logs any zone change caused by the passage of time. */
  #current(node: NodeId): KnownNode {
    const now = this.#components.clock.now()
    const known = this.#read(node)
    if (known === undefined) {
      const standing = initialTrustState(now)
      this.#recordChange(node, standing, 'first-seen')
      return { node, standing, counts: {}, word: null }
    }
    const standing = trustStateAt(known.standing, now)
    if (standing.zone === known.standing.zone) return { ...known, standing }
    this.#recordChange(node, standing, 'time')
    return { ...known, standing, word: null }
  }

  #recordChange(node: NodeId, { zone, since }: TrustState, cause: ZoneChangeCause): void {
    this.#changes.push({ node, at: since, zone, cause, task: null, against: null })
  }

  #recordObservation(
    { node, counts, word }: KnownNode,
    standing: TrustState,
    observation: Observation,
  ): void {
    const count = (counts[observation] ?? 0) + 1
    this.#put({ node, standing, counts: { ...counts, [observation]: count }, word })
  }

  #put(known: KnownNode): void {
    this.#dirty.set(known.node, known)
    this.#updateIndexes(known)
    this.#cancelWrite ??= this.#components.timers.after(WRITE_PERIOD, () =>
      // A power loss may drop the last 30 seconds of observations. Faults are written immediately instead.
      this.#tryWrite(() => this.#writeLate(() => this.#flush())),
    )
  }

  #updateIndexes({ node, standing, counts }: KnownNode): void {
    if (standing.zone === 'trusted') this.trusted.add(node)
    else this.trusted.delete(node)
    if (mayWork(standing)) this.stopped.delete(node)
    else if (!this.stopped.has(node)) {
      this.stopped.add(node)
      for (const listener of this.#stopListeners) listener(node)
    }
    if ((counts.right ?? 0) + (counts.wrong ?? 0) >= NEWCOMER_RESULT_THRESHOLD) this.familiar.add(node)
  }

  #flush(): void {
    this.#cancelWrite?.()
    this.#cancelWrite = null
    if (this.#dirty.size === 0) return
    this.#tryWrite(() => {
      this.#nodeTable.write(this.#dirty.values(), this.#changes, this.#components.clock.now())
      this.#dirty.clear()
      this.#changes = []
    })
  }

  /** Logs a write error instead of throwing, so that work continues on a full disk with changes held in memory. */
  #tryWrite(write: () => void): void {
    try {
      write()
    } catch (error) {
      this.#components.logger.warn({ error: errorText(error) }, 'the trust book could not be written')
    }
  }
}
