import {
  type AuditAlarm,
  type AuditLog,
  type CheckpointService,
  createCheckpointService,
  createEvidenceExchange,
  createEvidenceStore,
  createLogHealthTracker,
  createRollbackDetector,
  createWitness,
  type EvidenceStore,
  type LogHealthTracker,
  type LogStartStore,
  openLogStartStore,
  type RollbackDetector,
  type StoredForkEvidence,
  type Witness,
  WitnessedLogStore,
} from '@askee/audit'
import type { ConsentGate, ConsentRegistry } from '@askee/consent'
import type { Clock, Logger, Mesh, NodeId, Random, Startable, Timers } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Database } from '@askee/store'
import { createSuspendableGate } from '../consents/suspendable-gate.ts'

export interface AuditMonitorComponents {
  readonly log: AuditLog
  readonly database: Database
  readonly witnessDatabase: Database
  readonly consentsDatabase: Database
  readonly consents: ConsentRegistry
  readonly identity: Identity
  readonly owner: Identity
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
}

/** An audit event of which the user must be notified at once. */
export type AuditAlert =
  | {
      readonly type: 'audit-alarm'
      readonly code: string
      readonly text: string
      readonly witness: NodeId | null
    }
  | { readonly type: 'audit-evidence'; readonly node: NodeId; readonly log: string; readonly text: string }

/** Exchanges audit log checkpoints with peers, which act as each other's witnesses, and detects rollbacks and forks. */
export interface AuditMonitor {
  readonly beginnings: LogStartStore
  readonly standing: LogHealthTracker
  readonly inquiry: RollbackDetector
  readonly checkpointing: CheckpointService
  readonly witness: Witness
  readonly evidence: EvidenceStore
  /** The monitor's services. Start them after the mesh, and stop them before the mesh and the databases. */
  readonly parts: readonly Startable[]
  /**
   * Wraps the consent gate so that it also suspends work in two cases: while an audit alarm is open, and until this node has
   * asked a peer whether this node's data was rolled back.
   */
  gate(consents: ConsentGate): ConsentGate
  /** Subscribes to alerts, and returns a function that unsubscribes. */
  onAlert(listener: (news: AuditAlert) => void): () => void
}

export async function createAuditMonitor(components: AuditMonitorComponents): Promise<AuditMonitor> {
  const { log, database, witnessDatabase, consentsDatabase, consents } = components
  const { identity, owner, mesh, clock, timers, random, logger } = components
  const stores = [consentsDatabase, witnessDatabase]
  const node = identity.id
  const beginnings = await openLogStartStore({ log, database, node, owner, clock, random })
  const standing = createLogHealthTracker({ log, database, beginnings, node, stores, clock, logger })
  const inquiry = createRollbackDetector({ mesh, standing, timers, logger })

  const isConsented = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  const witnessed = new WitnessedLogStore(witnessDatabase)
  const evidence = createEvidenceStore({
    database: witnessDatabase,
    clock,
    self: node,
    concerns: (peer) => isConsented(peer) || witnessed.of(peer).length > 0 || peer === node,
  })
  const witness = createWitness({
    mesh,
    identity,
    database: witnessDatabase,
    evidence,
    audit: log,
    isConsented,
    clock,
    logger,
  })
  const exchange = createEvidenceExchange({ mesh, book: evidence, timers, logger })
  const checkpointing = createCheckpointService({
    log,
    database,
    beginnings,
    standing,
    inquiry,
    identity,
    mesh,
    clock,
    timers,
    logger,
    stores,
  })
  const raiseIfOwn = ({ node: accused, log: name, source, text }: StoredForkEvidence): void => {
    if (accused === node) standing.convicted(name, source, `${source} shows a proof: ${text}`)
  }
  evidence.onNew(raiseIfOwn)
  // The proof and its alarm are in separate databases, and a crash may have left only the proof.
  for (const stored of evidence.of(node)) raiseIfOwn(stored)

  return {
    beginnings,
    standing,
    inquiry,
    checkpointing,
    witness,
    evidence,
    parts: [witness, inquiry, exchange, checkpointing],
    gate: (gate) => createSuspendableGate(gate, () => suspensionReason(standing, inquiry)),
    onAlert(listener) {
      const subscriptions = [
        standing.onAlarm((alarm) => listener(alarmAlert(alarm))),
        evidence.onNew((stored) => listener(evidenceAlert(stored))),
      ]
      return () => {
        for (const unsubscribe of subscriptions) unsubscribe()
      }
    },
  }
}

function suspensionReason(standing: LogHealthTracker, inquiry: RollbackDetector): string | undefined {
  const [alarm] = standing.alarms()
  if (alarm !== undefined) return `${alarm.code}: ${alarm.text}`
  return inquiry.isAnswered() ? undefined : 'nobody has said yet how old the state of this node is'
}

function alarmAlert({ code, text, witness }: AuditAlarm): AuditAlert {
  return { type: 'audit-alarm', code, text, witness }
}

function evidenceAlert({ node, log, text }: StoredForkEvidence): AuditAlert {
  return { type: 'audit-evidence', node, log, text }
}
