import {
  type Alarm,
  type AuditLog,
  type Beginnings,
  type Checkpointing,
  createCheckpointing,
  createEvidenceBook,
  createEvidenceExchange,
  createInquiry,
  createStanding,
  createWitness,
  type EvidenceBook,
  type Inquiry,
  type KeptEvidence,
  openBeginnings,
  type Standing,
  type Witness,
} from '@askee/audit'
import type { ConsentGate, ConsentRegistry } from '@askee/consent'
import type { Clock, Logger, Mesh, NodeId, Random, Startable, Timers } from '@askee/core'
import type { Identity } from '@askee/keys'
import type { Database } from '@askee/store'
import { suspendableGate } from '../consents/suspendable-gate.ts'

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

/** Something that people should hear of at once. */
export type AuditAlert =
  | {
      readonly type: 'audit-alarm'
      readonly code: string
      readonly text: string
      readonly witness: NodeId | null
    }
  | { readonly type: 'audit-evidence'; readonly node: NodeId; readonly log: string; readonly text: string }

/** What others see of this node's log, and this node of theirs. */
export interface AuditMonitor {
  readonly beginnings: Beginnings
  readonly standing: Standing
  readonly inquiry: Inquiry
  readonly checkpointing: Checkpointing
  readonly witness: Witness
  readonly evidence: EvidenceBook
  /** To be started after the mesh and stopped before it, and before the databases close. */
  readonly parts: readonly Startable[]
  /** The gate of consent, closed while this node's state is older than others know it, and until somebody was asked. */
  gate(consents: ConsentGate): ConsentGate
  /** The returned function ends it. */
  onAlert(listener: (news: AuditAlert) => void): () => void
}

export async function createAuditMonitor(components: AuditMonitorComponents): Promise<AuditMonitor> {
  const { log, database, witnessDatabase, consentsDatabase, consents } = components
  const { identity, owner, mesh, clock, timers, random, logger } = components
  const stores = [consentsDatabase, witnessDatabase]
  const node = identity.id
  const beginnings = await openBeginnings({ log, database, node, owner, clock, random })
  const standing = createStanding({ log, database, beginnings, node, stores, clock, logger })
  const inquiry = createInquiry({ mesh, standing, timers, logger })

  const isConsented = (peer: NodeId): boolean => consents.hasLiveConsent(peer)
  const evidence = createEvidenceBook({
    database: witnessDatabase,
    clock,
    self: node,
    // Asked only once the node runs.
    concerns: (peer) => isConsented(peer) || witness.kept(peer).length > 0 || peer === node,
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
  const checkpointing = createCheckpointing({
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
  const convict = ({ node: convicted, log: name, source, text }: KeptEvidence): void => {
    if (convicted === node) standing.convicted(name, source, `${source} shows a proof: ${text}`)
  }
  evidence.onNew(convict)
  // The proof and the alarm stand in two databases, and a crash may have come in between.
  for (const kept of evidence.of(node)) convict(kept)

  return {
    beginnings,
    standing,
    inquiry,
    checkpointing,
    witness,
    evidence,
    parts: [witness, inquiry, exchange, checkpointing],
    gate: (gate) => suspendableGate(gate, () => closedBecause(standing, inquiry)),
    onAlert(listener) {
      const ends = [
        standing.onAlarm((alarm) => listener(alarmNews(alarm))),
        evidence.onNew((kept) => listener(evidenceNews(kept))),
      ]
      return () => {
        for (const end of ends) end()
      }
    },
  }
}

function closedBecause(standing: Standing, inquiry: Inquiry): string | undefined {
  const [alarm] = standing.alarms()
  if (alarm !== undefined) return `${alarm.code}: ${alarm.text}`
  return inquiry.isAnswered() ? undefined : 'nobody has said yet how old the state of this node is'
}

function alarmNews({ code, text, witness }: Alarm): AuditAlert {
  return { type: 'audit-alarm', code, text, witness }
}

function evidenceNews({ node, log, text }: KeptEvidence): AuditAlert {
  return { type: 'audit-evidence', node, log, text }
}
