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
import { DAY, MINUTE } from '@askee/core/units'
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
import { openReportStore, type ReportSnapshot, type ReportStore } from './reports/report-store.ts'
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
import { openVolunteerTable, type VolunteerTable } from './volunteer-table.ts'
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
  /** The nodes that offered to work for this one. */
  readonly volunteers: VolunteerTable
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
/**
 * How far in the future a proof's timestamp may lie. This is the maximum duration of a campaign that has no manifest extension,
 * plus an allowance for clock skew.
 */
const MAX_CAMPAIGN_DURATION: Milliseconds = 2 * DAY + 300_000
/** How long the record of a node that is no longer seen is kept. By then its evidence has decayed to less than a millionth. */
export const NODE_RETENTION: Milliseconds = 90 * DAY

export function createTrustStore({ database, ...components }: TrustStoreComponents): TrustStore {
  const store = createTableTrustStore({
    ...components,
    writeLate: createDeferredSync(database).late,
    nodes: openNodeTable(database),
    proofs: openProofTable(database),
    openReports: (trusted) => openReportStore(database, components.clock, trusted),
  })
  return { ...store, volunteers: openVolunteerTable(database) }
}

/** Creates an in-memory trust store for simulations. It applies the same rules, without reports or proofs. */
export function createMemoryTrustStore(clock: Pick<Clock, 'now'>): CampaignTrustStore {
  const never = () => () => {}
  const unreported = { of: () => createEmptyEvidence(clock.now()) }
  return createTableTrustStore({
    clock,
    timers: { after: never, every: never },
    logger: silentLogger,
    writeLate: (write) => write(),
    nodes: createMemoryNodeTable(),
    proofs: { has: () => false, hasCapacity: () => false, put() {}, nodes: () => [], read: () => [] },
    openReports: () => ({ heard: () => unreported }),
  })
}

function createTableTrustStore<Reports extends { heard(): Pick<ReportSnapshot, 'of'> }>(components: {
  readonly clock: Pick<Clock, 'now'>
  readonly timers: Pick<Timers, 'after' | 'every'>
  readonly logger: Logger
  /** Runs a write without waiting for the disk to sync. */
  readonly writeLate: (write: () => void) => void
  readonly nodes: NodeTable
  readonly proofs: ProofTable
  readonly openReports: (trusted: ReadonlySet<NodeId>) => Reports
}): Omit<TrustStore, 'reports' | 'volunteers'> & { readonly reports: Reports } {
  const { clock, timers, logger, writeLate, nodes, proofs, openReports } = components
  const trusted = new Set<NodeId>()
  const familiar = new Set<NodeId>()
  const stopped = new Set<NodeId>()
  const reports = openReports(trusted)
  const stopListeners: ((node: NodeId) => void)[] = []
  /** Records that are not yet written to disk. */
  const dirty = new Map<NodeId, KnownNode>()
  let changes: (ZoneChange & { readonly node: NodeId })[] = []
  let cancelRefresh = (): void => {}
  let cancelWrite: (() => void) | null = null

  const read = (node: NodeId): KnownNode | undefined => dirty.get(node) ?? nodes.read(node)

  /** Whether the node has worked for this one, as opposed to being known only from a proof. */
  const hasWorked = (node: NodeId): boolean => Object.keys(read(node)?.counts ?? {}).length > 0

  function stateOf(node: NodeId): TrustState {
    const now = clock.now()
    const known = read(node)
    return known === undefined ? initialTrustState(now) : trustStateAt(known.standing, now)
  }

  /** Returns the node's current record, and logs any zone change caused by the passage of time. */
  function current(node: NodeId): KnownNode {
    const now = clock.now()
    const known = read(node)
    if (known === undefined) {
      const standing = initialTrustState(now)
      recordChange(node, standing, 'first-seen')
      return { node, standing, counts: {}, word: null }
    }
    const standing = trustStateAt(known.standing, now)
    if (standing.zone === known.standing.zone) return { ...known, standing }
    recordChange(node, standing, 'time')
    return { ...known, standing, word: null }
  }

  function list(): readonly KnownNode[] {
    flush()
    const now = clock.now()
    return nodes.all().map((known) => ({ ...known, standing: trustStateAt(known.standing, now) }))
  }

  function wants({ node, at }: Proof): boolean {
    const now = clock.now()
    const left = isolatedUntil(at) - now
    if (at > now + MAX_CAMPAIGN_DURATION || left <= 0 || proofs.has(node, now)) return false
    // Reject nearly expired proofs about unknown nodes: they would free their slot at once and allow unbounded churn.
    return (left > DAY && proofs.hasCapacity(now)) || hasWorked(node)
  }

  function quarantinedBy(accuser: NodeId): readonly KnownNode[] {
    const accused = nodes.quarantinedBy(accuser)
    return accused.filter(({ standing }) => trustStateAt(standing, clock.now()).zone === 'quarantined')
  }

  /** Releases the nodes that `accuser` put in quarantine with its vote. Called when `accuser` is itself found faulty. */
  function pardonQuarantinedBy(accuser: NodeId): void {
    for (const known of quarantinedBy(accuser)) {
      const standing = resetAccuracy(known.standing, clock.now())
      recordChange(known.node, standing, 'pardoned')
      dirty.set(known.node, { ...known, standing, word: null })
    }
    flush()
  }

  function recordChange(node: NodeId, { zone, since }: TrustState, cause: ZoneChangeCause): void {
    changes.push({ node, at: since, zone, cause, task: null, against: null })
  }

  function recordObservation(
    { node, counts, word }: KnownNode,
    standing: TrustState,
    seen: Observation,
  ): void {
    put({ node, standing, counts: { ...counts, [seen]: (counts[seen] ?? 0) + 1 }, word })
  }

  function put(known: KnownNode): void {
    dirty.set(known.node, known)
    updateIndexes(known)
    // A power loss may drop the last 30 seconds of observations. Faults are written immediately instead.
    cancelWrite ??= timers.after(WRITE_PERIOD, () => tryWrite(() => writeLate(flush)))
  }

  function updateIndexes({ node, standing, counts }: KnownNode): void {
    if (standing.zone === 'trusted') trusted.add(node)
    else trusted.delete(node)
    if (mayWork(standing)) stopped.delete(node)
    else if (!stopped.has(node)) {
      stopped.add(node)
      for (const listener of stopListeners) listener(node)
    }
    if ((counts.right ?? 0) + (counts.wrong ?? 0) >= NEWCOMER_RESULT_THRESHOLD) familiar.add(node)
  }

  function flush(): void {
    cancelWrite?.()
    cancelWrite = null
    if (dirty.size === 0) return
    tryWrite(() => {
      nodes.write(dirty.values(), changes, clock.now())
      dirty.clear()
      changes = []
    })
  }

  /** Logs a write error instead of throwing, so that work continues on a full disk with changes held in memory. */
  function tryWrite(write: () => void): void {
    try {
      write()
    } catch (error) {
      logger.warn({ error: errorText(error) }, 'the trust store could not be written')
    }
  }

  return {
    reports,
    trusted,
    familiar,
    stopped,
    list,
    wants,
    standing: stateOf,
    convicted: () => proofs.nodes(clock.now()),
    proofsOf: proofs.read,
    onStopped: (listener) => void stopListeners.push(listener),

    async start() {
      const refresh = (): void => {
        tryWrite(() => nodes.prune(clock.now() - NODE_RETENTION, clock.now()))
        for (const index of [trusted, familiar, stopped]) index.clear()
        for (const known of list()) updateIndexes(known)
      }
      refresh()
      cancelRefresh = timers.every(DAY, refresh)
    },

    async stop() {
      cancelRefresh()
      flush()
    },

    observe(node, observation) {
      const now = clock.now()
      const before = current(node)
      const isWaiting = observation === 'right' && before.standing.zone === 'monitored'
      const reported = isWaiting ? reports.heard().of(node).accuracy : undefined
      const after = applyObservation(before.standing, observation, now, reported)
      if (after.zone !== before.standing.zone) recordChange(node, after, 'right-results')
      recordObservation(before, after, observation)
    },

    accuse(node, fault) {
      const now = clock.now()
      const before = current(node)
      const hasQuarantined = (judge: NodeId): boolean => quarantinedBy(judge).length > 0
      const { standing: after, word } = applyMisbehavior(before, fault, hasQuarantined, now)
      const against = isProvenMisbehavior(fault) ? null : fault.judges.length
      changes.push({ node, at: now, zone: after.zone, cause: fault.offence, task: fault.task, against })
      recordObservation({ ...before, word }, after, 'wrong')
      flush()
      if (!mayWork(after)) pardonQuarantinedBy(node)
    },

    isolate(proof) {
      if (!wants(proof)) return false
      const { node, at } = proof
      const now = clock.now()
      const known = read(node)
      const before = known?.standing ?? initialTrustState(now)
      const standing = isolateAfterProof(before, now, at)
      if (trustStateAt(before, now).zone !== 'isolated') recordChange(node, standing, 'broken-commitment')
      dirty.set(node, { node, counts: known?.counts ?? {}, standing, word: null })
      updateIndexes({ node, counts: {}, standing, word: null })
      tryWrite(() => proofs.put(proof, isolatedUntil(at), now))
      flush()
      pardonQuarantinedBy(node)
      return true
    },

    suspect(node) {
      if (read(node) === undefined) return
      const now = clock.now()
      const before = current(node)
      const standing = quarantineSuspectedImpostor(before.standing, now)
      const isNew = standing.zone !== before.standing.zone
      // Every message of an impostor repeats the alarm, so write at most once a minute.
      if (!isNew && (standing.until ?? 0) - (before.standing.until ?? 0) < MINUTE) return
      if (isNew) recordChange(node, standing, 'unlike-itself')
      put({ ...before, standing })
    },

    acquit(node) {
      if (stateOf(node).zone !== 'quarantined') return
      const known = current(node)
      const standing = liftImpostorQuarantine(known.standing, clock.now())
      if (!mayWork(standing)) return
      recordChange(node, standing, 'accepted')
      put({ ...known, standing, word: null })
    },

    reputation(node, reported = reports.heard().of(node)) {
      const own = decayEvidence(stateOf(node).evidence, clock.now())
      // Reports are cheap to make, so they may raise a reputation but never lower it.
      return Math.max(reputationOf(own), reputationOf(combineEvidence(own, reported)))
    },

    mayWork(node) {
      const may = mayWork(stateOf(node))
      if (may) stopped.delete(node)
      return may
    },

    find(id) {
      flush()
      const found = nodes.read(id as NodeId) ? [id as NodeId] : nodes.search(id)
      const [first, second] = found
      const known = first && nodes.read(first)
      if (!known) throw new AskeeError('trust/unknown-node', `no node ${id} has computed for this one`)
      if (!second) return { ...known, standing: stateOf(known.node) }
      const examples = `${first}, ${second}${found.length > 2 ? ' …' : ''}`
      throw new AskeeError('trust/ambiguous-node', `${id} matches ${found.length} nodes: ${examples}`)
    },

    history(node) {
      flush()
      const known = nodes.read(node)
      if (known === undefined) return []
      const { zone, since } = trustStateAt(known.standing, clock.now())
      const written = nodes.changes(node)
      if (zone === known.standing.zone) return written
      return [...written, { at: since, zone, cause: 'time', task: null, against: null }]
    },
  }
}
