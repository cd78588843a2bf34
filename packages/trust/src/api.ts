import type { NodeId, Startable } from '@askee/core'
import type { Evidence, Observation } from './evidence.ts'
import type { NodeMisbehavior } from './fault.ts'
import type { KnownNode, ZoneChange } from './node-table.ts'
import type { NoticeTable } from './notices/notice-table.ts'
import type { BindingNotice } from './probation.ts'
import type { Proof, ProvenOffender } from './proofs/proof.ts'
import type { ReportStore } from './reports/report-store.ts'
import type { Restriction } from './restriction.ts'
import type { TrustState } from './trust-state.ts'
import type { VolunteerTable } from './volunteer-table.ts'

/** This node's persistent record of how other nodes behaved. */
export interface TrustStore extends Startable {
  observe(node: NodeId, observation: Exclude<Observation, 'wrong'>): void
  /** Records a node's misbehavior. The record is on disk before this returns, unless the disk fails. */
  accuse(node: NodeId, fault: NodeMisbehavior): void
  /** Quarantines a known node because an impostor seems to be using its keys. */
  suspect(node: NodeId): void
  /**
   * Applies an anomaly score from 0 to 1 for the next hour. Above 0.95 the node is quarantined, and above 0.8 it is not trusted.
   * This creates a record, so the caller must not pass arbitrary peers.
   */
  reportBehavior(node: NodeId, score: number, cause: 'behavior' | 'telemetry'): void
  /** Dismisses an impostor alarm or a behavior score. The node gets work again unless it also gave wrong results. */
  acquit(node: NodeId): void
  /** Ends a node's exclusion, whatever its cause. Does nothing for a node that may work. */
  readmit(node: NodeId): void
  /** Moves a node's record to its successor, against which later findings about the node count too. Idempotent. */
  move(from: NodeId, to: NodeId): void
  restriction(node: NodeId): Restriction | undefined
  /** Registers a listener for nodes whose restriction may have changed. */
  onRestrictionChange(listener: (node: NodeId) => void): () => void
  /** The nodes that are on probation after `readmit`. */
  readonly audited: ReadonlySet<NodeId>
  /** How many tasks the node has finished for this one. */
  countFinished(node: NodeId): number
  /** Whether a proof is new, still valid, and worth storing. */
  wants(proof: Proof): boolean
  /** Isolates the node that a proof convicts. Returns false if `wants` rejects the proof. */
  isolate(proof: Proof): boolean
  /** Isolates a node whose wrong result another requester has proven. */
  convict(offender: ProvenOffender): void
  /** Registers a listener for nodes whose lie this node has verified itself. A lost vote is not enough: voters may collude. */
  onExposed(listener: (node: NodeId) => void): () => void
  readonly notices: NoticeTable
  /** Sets the requesters whose notices and reports count, and ends the probations that others have caused. */
  setFollowed(requesters: ReadonlySet<NodeId>): void
  /** Quarantines a node until it passes audits here or the notice expires. */
  putOnProbation(node: NodeId, notice: BindingNotice): void
  /** Records that a node gave the right result for a task that this node had computed itself. */
  passAudit(node: NodeId): void
  /** The nodes in `stopped` that audits can readmit. */
  readonly onProbation: ReadonlySet<NodeId>
  /** The nodes that have passed their audits, until the day on which the notice expires. */
  readonly readmitted: ReadonlySet<NodeId>
  /** The nodes that some notice names. Their results are audited more often. The notice store maintains the set. */
  readonly watched: Set<NodeId>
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
  /**
   * The higher of `reputation` and the reputation of the node's lifetime totals, which a slow node can reach too. It is cached
   * until the node's next observation or a new report, and for a day at most.
   */
  bestReputation(node: NodeId): number
  mayWork(node: NodeId): boolean
  /** Nodes excluded from work. A node whose exclusion has expired stays in the set until `mayWork` is called for that node. */
  readonly stopped: ReadonlySet<NodeId>
  /** Registers a listener for nodes that are added to `stopped`. */
  onStopped(listener: (node: NodeId) => void): () => void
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
  | 'observe'
  | 'accuse'
  | 'reputation'
  | 'mayWork'
  | 'standing'
  | 'stopped'
  | 'trusted'
  | 'familiar'
  | 'passAudit'
  | 'onProbation'
  | 'readmitted'
  | 'watched'
  | 'bestReputation'
  | 'restriction'
  | 'onRestrictionChange'
  | 'audited'
>
