import {
  type AuditAlarm,
  type AuditLog,
  type CheckpointService,
  CheckpointTable,
  createCheckpointService,
  createConflictReporter,
  createEvidenceExchange,
  createEvidenceStore,
  createLogHealthTracker,
  createRollbackDetector,
  createWitness,
  type EvidenceStore,
  IdentityConflictStore,
  type LogHealthTracker,
  type LogStartStore,
  openLogStartStore,
  type RollbackDetector,
  type StoredForkEvidence,
  type Witness,
  WitnessedLogStore,
} from '@askee/audit'
import type { ConsentGate, ConsentRegistry } from '@askee/consent'
import type { Mesh, NodeId, Startable } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Database } from '@askee/store'
import type { SystemPorts } from '../../runtime/context.ts'
import { createSuspendableGate } from '../consents/suspendable-gate.ts'

export interface AuditMonitorComponents extends SystemPorts {
  readonly log: AuditLog
  readonly database: Database
  readonly witnessDatabase: Database
  readonly consentsDatabase: Database
  readonly consents: ConsentRegistry
  readonly identity: Identity
  readonly owner: Identity
  readonly mesh: Mesh
  /** Whether the peer has offered work to this node, or has ever finished a task for it. */
  readonly isVolunteer?: (peer: NodeId) => boolean
  readonly onLog?: (name: string) => void
}

/** An audit event of which the user must be notified at once. */
export type AuditAlert =
  | ({ readonly type: 'audit-alarm' } & Pick<AuditAlarm, 'code' | 'text' | 'witness'>)
  | { readonly type: 'audit-evidence'; readonly node: NodeId; readonly log: string; readonly text: string }

/** Exchanges audit log checkpoints with peers, which act as each other's witnesses, and detects rollbacks and forks. */
export interface AuditMonitor {
  readonly beginnings: LogStartStore
  readonly health: LogHealthTracker
  readonly inquiry: RollbackDetector
  readonly checkpointing: CheckpointService
  readonly witness: Witness
  readonly evidence: EvidenceStore
  readonly conflicts: IdentityConflictStore
  isVolunteer(peer: NodeId): boolean
  /** The monitor's services. Start them after the mesh, and stop them before the mesh and the databases. */
  readonly parts: readonly Startable[]
  /**
   * Wraps the consent gate to suspend all work during an audit alarm. Until a peer was asked whether our log was rolled back, no
   * consent covers new work, but stored tasks continue (CMP-13).
   */
  gate(consents: ConsentGate): ConsentGate
  /** Subscribes to alerts, and returns a function that unsubscribes. */
  onAlert(listener: (alert: AuditAlert) => void): () => void
}

export async function createAuditMonitor(components: AuditMonitorComponents): Promise<AuditMonitor> {
  const { log, database, witnessDatabase, consentsDatabase, consents } = components
  const { identity, mesh, clock, timers, logger, isVolunteer = () => false } = components
  const stores = [consentsDatabase, witnessDatabase]
  const node = identity.id
  const beginnings = await openLogStartStore({ ...components, node })
  const health = createLogHealthTracker({ log, database, beginnings, node, stores, clock, logger })
  const checkpoints = new CheckpointTable(database)
  const inquiry = createRollbackDetector({
    mesh,
    standing: health,
    owner: components.owner.id,
    witnesses: () => checkpoints.recentWitnesses(),
    timers,
    logger,
  })

  const isConsented = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  const witnessed = new WitnessedLogStore(witnessDatabase)
  const evidence = createEvidenceStore({
    database: witnessDatabase,
    clock,
    self: node,
    concerns: (peer) => isConsented(peer) || witnessed.of(peer).length > 0 || peer === node,
  })
  const shared = { mesh, identity, clock, logger }
  const isPartner = (peer: NodeId): boolean =>
    isVolunteer(peer) ||
    consents
      .list()
      .some(({ manifest, live, phase }) => manifest.requester === peer && (live || phase === 'suspended'))
  const conflicts = new IdentityConflictStore({ database: witnessDatabase, clock, concerns: isPartner })
  const witness = createWitness({
    ...shared,
    database: witnessDatabase,
    evidence,
    conflicts,
    audit: log,
    isConsented,
  })
  const reporter = createConflictReporter({ ...shared, log, beginnings, health, isPartner, timers })
  const exchange = createEvidenceExchange({ mesh, book: evidence, timers, logger })
  const logState = { log, database, stores, beginnings, standing: health, inquiry }
  const checkpointing = createCheckpointService({ ...shared, ...logState, timers })
  const raiseIfOwn = ({ node: accused, log: name, source, text }: StoredForkEvidence): void => {
    if (accused === node) health.convicted(name, source, `${source} shows a proof: ${text}`)
  }
  evidence.onNew(raiseIfOwn)
  // The proof and its alarm are in separate databases, and a crash may have left only the proof.
  for (const stored of evidence.of(node)) raiseIfOwn(stored)

  return {
    beginnings,
    health,
    inquiry,
    checkpointing,
    witness,
    evidence,
    conflicts,
    isVolunteer,
    parts: [witness, reporter, inquiry, exchange, checkpointing],
    gate(inner) {
      const gate = createSuspendableGate(inner, () => suspensionReason(health))
      return { ...gate, covering: (work) => (inquiry.isAnswered() ? gate.covering(work) : undefined) }
    },
    onAlert(listener) {
      const subscriptions = [
        health.onAlarm(({ code, text, witness }) => listener({ type: 'audit-alarm', code, text, witness })),
        evidence.onNew(({ node, log, text }) => listener({ type: 'audit-evidence', node, log, text })),
      ]
      return () => {
        for (const unsubscribe of subscriptions) unsubscribe()
      }
    },
  }
}

function suspensionReason(health: LogHealthTracker): string | undefined {
  const [alarm] = health.alarms()
  return alarm && `${alarm.code}: ${alarm.text}`
}
