import {
  AskeeError,
  type Clock,
  confirmedTime,
  errorText,
  getOrInsert,
  ListenerSet,
  type Logger,
  type Milliseconds,
  type NodeId,
  silentLogger,
  type Timers,
} from '@askee/core'
import { DAY, MINUTE } from '@askee/core/units'
import { createDeferredSync, type Database } from '@askee/store'
import type { CampaignTrustStore, TrustStore } from './api.ts'
import { createEmptyEvidence, decayEvidence, type Observation } from './evidence.ts'
import { applyMisbehavior, isProvenMisbehavior } from './fault.ts'
import {
  createMemoryNodeTable,
  type KnownNode,
  markExpiries,
  type NodeTable,
  openNodeTable,
  type ZoneChange,
  type ZoneChangeCause,
} from './node-table.ts'
import { openNoticeTable } from './notices/notice-table.ts'
import { applyRestrictions, awaitsAudits, mergeProbation } from './probation.ts'
import type { Proof, ProvenOffender } from './proofs/proof.ts'
import { openProofTable, type ProofTable } from './proofs/proof-table.ts'
import { combineEvidence } from './reports/aggregate.ts'
import { openReportStore, type ReportSnapshot } from './reports/report-store.ts'
import { reputationOf, wilsonLowerBound } from './reputation.ts'
import { endExclusion, mergeRecords, restrictionOf } from './restriction.ts'
import {
  applyObservation,
  initialTrustState,
  isolateAfterProof,
  liftImpostorQuarantine,
  mayWork,
  quarantineSuspectedImpostor,
  resetAccuracy,
  SUSPICION_PERIOD,
  type TrustState,
  trustStateAt,
} from './trust-state.ts'
import { openVolunteerTable } from './volunteer-table.ts'
import { isolatedUntil, nextZone } from './zones.ts'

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
/** How long a node's record outlasts its last work and its consent. By then its evidence has decayed to less than a millionth. */
export const NODE_RETENTION: Milliseconds = 90 * DAY

export function createTrustStore({ database, ...components }: TrustStoreComponents): TrustStore {
  const store = createTableTrustStore({
    ...components,
    writeLate: createDeferredSync(database).late,
    nodes: openNodeTable(database),
    proofs: openProofTable(database),
    openReports: (...parts) => openReportStore(database, components.clock, ...parts),
  })
  return { ...store, volunteers: openVolunteerTable(database), notices: openNoticeTable(database) }
}

/** Creates an in-memory trust store for simulations. It applies the same rules, without reports or proofs. */
export function createMemoryTrustStore(
  clock: Pick<Clock, 'now'>,
): CampaignTrustStore & Pick<TrustStore, 'move'> {
  const never = () => () => {}
  const unreported = { of: () => createEmptyEvidence(clock.now()) }
  return createTableTrustStore({
    clock,
    timers: { after: never, every: never },
    logger: silentLogger,
    writeLate: (write) => write(),
    nodes: createMemoryNodeTable(),
    proofs: { has: () => false, hasCapacity: () => false, put() {}, nodes: () => [], read: () => [] },
    openReports: () => ({ snapshot: () => unreported }),
  })
}

function createTableTrustStore<Reports extends { snapshot(): Pick<ReportSnapshot, 'of'> }>(components: {
  readonly clock: Pick<Clock, 'now'>
  readonly timers: Pick<Timers, 'after' | 'every'>
  readonly logger: Logger
  /** Runs a write without waiting for the disk to sync. */
  readonly writeLate: (write: () => void) => void
  readonly nodes: NodeTable
  readonly proofs: ProofTable
  readonly openReports: (
    trusted: ReadonlySet<NodeId>,
    followed: ReadonlySet<NodeId>,
    onChange: () => void,
  ) => Reports
}): Omit<TrustStore, 'reports' | 'volunteers' | 'notices'> & { readonly reports: Reports } {
  const { clock, timers, logger, writeLate, nodes, proofs, openReports } = components
  const trusted = new Set<NodeId>()
  const familiar = new Set<NodeId>()
  const stopped = new Set<NodeId>()
  const onProbation = new Set<NodeId>()
  const readmitted = new Set<NodeId>()
  const audited = new Set<NodeId>()
  const followed = new Set<NodeId>()
  const reputations = new Map<NodeId, number>()
  const reports = openReports(trusted, followed, () => reputations.clear())
  const stopListeners = new ListenerSet<[NodeId]>()
  const exposeListeners = new ListenerSet<[NodeId]>()
  const restrictionListeners = new ListenerSet<[NodeId]>()
  /** Records that are not yet written to disk. */
  const dirty = new Map<NodeId, KnownNode>()
  let changes: (ZoneChange & { readonly node: NodeId })[] = []
  let cancelRefresh = (): void => {}
  let cancelWrite: (() => void) | null = null

  const read = (node: NodeId): KnownNode | undefined => dirty.get(node) ?? nodes.read(node)

  /** The node that has this node's record now. */
  function holderOf(node: NodeId): NodeId {
    const successor = read(node)?.standing.successor
    return successor === undefined ? node : holderOf(successor)
  }

  /** Whether the node has worked for this one, as opposed to being known only from a proof. */
  const hasWorked = (node: NodeId): boolean => Object.keys(read(node)?.counts ?? {}).length > 0

  function stateOf(node: NodeId): TrustState {
    const now = clock.now()
    const known = read(node)
    return known === undefined ? initialTrustState(now) : effectiveState(known)
  }

  function effectiveState({ standing }: KnownNode): TrustState {
    const now = clock.now()
    return applyRestrictions(trustStateAt(standing, now), now)
  }

  /** Returns the node's current record, and logs any zone change caused by the passage of time. */
  function current(node: NodeId, isWorking = true): KnownNode {
    const now = clock.now()
    const known = read(node)
    if (known === undefined) {
      const standing = initialTrustState(now)
      if (isWorking) recordChange(node, standing, 'first-seen')
      return { node, standing, counts: {}, word: null }
    }
    const standing = trustStateAt(known.standing, now)
    if (standing.zone === known.standing.zone) return { ...known, standing }
    recordChange(node, standing, 'time')
    return { ...known, standing, word: null }
  }

  function list(): readonly KnownNode[] {
    flush()
    const all = nodes.all().map((known) => ({ ...known, standing: effectiveState(known) }))
    return all.filter(({ standing }) => standing.successor === undefined || !mayWork(standing))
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
      const standing = { ...resetAccuracy(known.standing, clock.now()), releasedAt: clock.now() }
      recordChange(known.node, standing, 'pardoned')
      put({ ...known, standing, word: null })
    }
    flush()
  }

  function recordChange(
    node: NodeId,
    standing: TrustState,
    cause: ZoneChangeCause,
    at = standing.since,
  ): void {
    changes.push({ node, at, zone: applyRestrictions(standing, at).zone, cause, task: null, against: null })
  }

  /** Changes a node's state without an observation, and logs the cause if its zone changes. */
  function amend(node: NodeId, cause: ZoneChangeCause, change: (own: TrustState) => TrustState): void {
    const before = current(node, false)
    const standing = { ...change(before.standing), successor: before.standing.successor }
    const after = { ...before, standing, word: standing.zone === 'quarantined' ? before.word : null }
    if (effectiveState(after).zone !== effectiveState(before).zone)
      recordChange(node, standing, cause, clock.now())
    put(after)
  }

  function quarantineBriefly(node: NodeId, cause: ZoneChangeCause): void {
    const now = clock.now()
    // Every message of an impostor repeats the alarm, so write at most once a minute.
    if ((read(node)?.standing.until ?? 0) > now + SUSPICION_PERIOD - MINUTE) return
    amend(node, cause, (own) => quarantineSuspectedImpostor(own, now))
  }

  function isolateOffender({ node, at }: ProvenOffender, cause: ZoneChangeCause): void {
    amend(holderOf(node), cause, (own) => isolateAfterProof(own, clock.now(), at))
    flush()
    pardonQuarantinedBy(holderOf(node))
  }

  function reputation(node: NodeId, reported = reports.snapshot().of(node)): number {
    const own = decayEvidence(stateOf(node).evidence, clock.now())
    // Reports are cheap to make, so they may raise a reputation but never lower it.
    return Math.max(reputationOf(own), reputationOf(combineEvidence(own, reported)))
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

  function updateIndexes({ node, standing: own, counts }: KnownNode): void {
    const standing = applyRestrictions(own, clock.now())
    const wasRestricted = stopped.has(node) || audited.has(node)
    reputations.delete(node)
    if (own.auditsLeft) audited.add(node)
    else audited.delete(node)
    if (awaitsAudits(own, clock.now())) onProbation.add(node)
    else onProbation.delete(node)
    if (mayWork(standing) && clock.now() < (own.probation?.until ?? 0)) readmitted.add(node)
    else readmitted.delete(node)
    if (standing.zone === 'trusted') trusted.add(node)
    else trusted.delete(node)
    if (mayWork(standing)) stopped.delete(node)
    else if (!stopped.has(node)) {
      stopped.add(node)
      stopListeners.emit(node)
    }
    if ((counts.right ?? 0) + (counts.wrong ?? 0) >= NEWCOMER_RESULT_THRESHOLD) familiar.add(node)
    else familiar.delete(node)
    if (wasRestricted !== (stopped.has(node) || audited.has(node))) restrictionListeners.emit(node)
  }

  function reindex(known: KnownNode): void {
    updateIndexes({ ...known, standing: trustStateAt(known.standing, clock.now()) })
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
    onStopped: stopListeners.add,
    onExposed: exposeListeners.add,
    onRestrictionChange: restrictionListeners.add,
    onProbation,
    readmitted,
    audited,
    countFinished: (node) => read(node)?.counts.finished ?? 0,
    watched: new Set(),
    reputation,
    bestReputation: (node) =>
      getOrInsert(reputations, node, () => {
        const { right = 0, wrong = 0 } = read(node)?.counts ?? {}
        return Math.max(reputation(node), wilsonLowerBound(right, right + wrong))
      }),

    async start() {
      const refresh = (): void => {
        tryWrite(() => nodes.prune(confirmedTime(clock) - NODE_RETENTION, confirmedTime(clock)))
        for (const index of [trusted, familiar, stopped, onProbation, readmitted, audited, reputations])
          index.clear()
        flush()
        for (const known of [...nodes.all(), ...dirty.values()]) reindex(known)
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
      // Only a wrong result follows a node that has moved. Its lost leases are the effect of the move.
      if (before.standing.successor !== undefined) return
      const isWaiting = observation === 'right' && before.standing.zone === 'monitored'
      const reported = isWaiting ? reports.snapshot().of(node).accuracy : undefined
      let after = applyObservation(before.standing, observation, now, reported)
      if (after.auditsLeft && observation === 'right' && mayWork(after))
        after = { ...after, auditsLeft: after.auditsLeft - 1 }
      const isChanged = applyRestrictions(after, now).zone !== applyRestrictions(before.standing, now).zone
      if (isChanged) recordChange(node, after, 'right-results')
      recordObservation(before, after, observation)
    },

    accuse(accused, fault) {
      const node = holderOf(accused)
      const now = clock.now()
      const before = current(node)
      const hasQuarantined = (judge: NodeId): boolean => quarantinedBy(judge).length > 0
      const { standing: after, word } = applyMisbehavior(before, fault, hasQuarantined, now)
      const against = isProvenMisbehavior(fault) ? null : fault.judges.length
      changes.push({ node, at: now, zone: after.zone, cause: fault.offence, task: fault.task, against })
      recordObservation({ ...before, word }, after, 'wrong')
      flush()
      restrictionListeners.emit(node)
      if (!mayWork(after)) pardonQuarantinedBy(node)
      if (fault.isRefereed || isProvenMisbehavior(fault)) exposeListeners.emit(node)
    },

    isolate(proof) {
      if (!wants(proof)) return false
      isolateOffender(proof, 'broken-commitment')
      tryWrite(() => proofs.put(proof, isolatedUntil(proof.at), clock.now()))
      return true
    },

    convict(offender) {
      if (isolatedUntil(offender.at) > clock.now()) isolateOffender(offender, 'wrong-result')
    },

    suspect(node) {
      if (read(node) !== undefined || followed.has(node)) quarantineBriefly(node, 'unlike-itself')
    },

    reportBehavior(node, score, cause) {
      const zone = nextZone('trusted', score)
      const demotedUntil = clock.now() + SUSPICION_PERIOD
      if (zone === 'quarantined') quarantineBriefly(node, cause)
      else if (zone === 'monitored' && (read(node)?.standing.demotedUntil ?? 0) < demotedUntil - MINUTE)
        amend(node, cause, (own) => ({ ...own, demotedUntil }))
    },

    acquit(node) {
      if (read(node) === undefined) return
      amend(node, 'accepted', (own) => {
        const lifted = own.zone === 'quarantined' ? liftImpostorQuarantine(own, clock.now()) : own
        return { ...(mayWork(lifted) ? lifted : own), demotedUntil: undefined }
      })
    },

    readmit(node) {
      if (mayWork(stateOf(node))) return
      amend(node, 'readmitted', (own) => endExclusion(own, clock.now()))
      flush()
      restrictionListeners.emit(node)
    },

    move(from, to) {
      // A record may move back to a node that had it before.
      if (holderOf(from) !== from || ![to, from].includes(holderOf(to))) return
      const now = clock.now()
      const merged = mergeRecords(current(from, false), current(to, false))
      for (const accused of quarantinedBy(from))
        if (accused.node !== to) put({ ...(read(accused.node) ?? accused), word: to })
      recordChange(to, merged.standing, 'moved', now)
      put(merged)
      put({ node: from, standing: { ...initialTrustState(now), successor: to }, counts: {}, word: null })
      flush()
    },

    restriction(node) {
      const known = stopped.has(node) || audited.has(node) ? read(node) : undefined
      return known && restrictionOf(trustStateAt(known.standing, clock.now()), clock.now())
    },

    setFollowed(requesters) {
      followed.clear()
      reputations.clear()
      for (const requester of requesters) followed.add(requester)
      for (const { node, standing } of [...nodes.all(), ...dirty.values()]) {
        if (standing.probation !== undefined && !followed.has(standing.probation.issuer))
          amend(node, 'notice-ended', (own) => ({ ...own, probation: undefined }))
      }
    },

    putOnProbation(named, notice) {
      const node = holderOf(named)
      const before = read(node)?.standing.probation
      const probation = mergeProbation(before, notice)
      if (probation !== before && clock.now() < notice.until)
        amend(node, 'notice', (own) => ({ ...own, probation }))
    },

    passAudit(node) {
      const before = onProbation.has(node) ? read(node)?.standing.probation : undefined
      if (before === undefined) return
      amend(node, 'audits-passed', (own) => ({ ...own, probation: { ...before, passed: before.passed + 1 } }))
    },

    mayWork(node) {
      const known = read(node)
      if (known !== undefined && stopped.has(node)) reindex(known)
      return known === undefined || mayWork(effectiveState(known))
    },

    find(id) {
      flush()
      const found = nodes.read(id as NodeId) ? [id as NodeId] : nodes.search(id)
      const [first, second] = found
      const known = first && nodes.read(first)
      if (!known) throw new AskeeError('trust/unknown-node', `no computer ${id} has computed for this one`)
      if (!second) return { ...known, standing: stateOf(known.node) }
      const examples = `${first}, ${second}${found.length > 2 ? ' …' : ''}`
      throw new AskeeError('trust/ambiguous-node', `${id} matches ${found.length} computers: ${examples}`)
    },

    history(node) {
      flush()
      const known = nodes.read(node)
      if (known === undefined) return []
      const { zone, since, probation, demotedUntil = 0 } = effectiveState(known)
      const written = nodes.changes(node)
      if (zone === (written.at(-1) ?? known.standing).zone) return markExpiries(written)
      const at = Math.max(since, ...[demotedUntil, probation?.until ?? 0].filter((end) => end <= clock.now()))
      return markExpiries([...written, { at, zone, cause: 'time', task: null, against: null }])
    },
  }
}
