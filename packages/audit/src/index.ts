/**
 * A node's tamper-evident log: a Merkle tree (RFC 6962) of entries, each with the hash of an event's content. Each content is
 * encrypted with its subject's key, so it can be erased without changing the tree.
 */

export {
  type Checkpoint,
  type Cosignature,
  cosign,
  type NoteSigner,
  type SignedCheckpoint,
  signCheckpoint,
  verifyAuditCheckpoint,
} from './checkpoint.ts'
export {
  type ComplianceCheckComponents,
  type ComplianceFinding,
  checkCompliance,
} from './compliance/check.ts'
export { countHeldSubjects } from './compliance/holds.ts'
export {
  type ComplianceProfile,
  listControls,
  parseProfile,
  type RetentionJurisdiction,
  type RetentionRule,
  regionSchema,
} from './compliance/profile.ts'
export { COMPLIANCE_PROFILES } from './compliance/profiles.ts'
export * from './compliance/retention.ts'
export { type LogEntry, parseEntry } from './entry.ts'
export * from './export/exporter.ts'
export { type ExportEventContent, MAX_EXPORT_BYTES } from './export/format.ts'
export * from './export/verify-export.ts'
export {
  type AuditLog,
  type AuditLogComponents,
  type AuditLogInit,
  createAuditLog,
  type DecryptedLogEntry,
  type InclusionProof,
} from './log.ts'
export { type Hash, leafHash, verifyConsistency, verifyInclusion } from './merkle.ts'
export type { AlarmCode, AuditAlarm } from './own/alarms.ts'
export { CheckpointTable } from './own/checkpoint-table.ts'
export * from './own/log-health.ts'
export {
  describeLogStart,
  type FormerLog,
  type LogStartRecord,
  verifyLogStartRecord,
} from './own/log-start-record.ts'
export { type LogStartStore, type LogStartStoreComponents, openLogStartStore } from './own/log-start-store.ts'
export { type LogSealingComponents, sealLog } from './own/seals.ts'
export { listRemovals, type RemovalSummary } from './removals/list.ts'
export { type VerificationFinding, type VerificationReport, verifyLog } from './verification.ts'
export * from './witness/checkpointing.ts'
export * from './witness/conflict-reporter.ts'
export * from './witness/conflict-store.ts'
export { evidenceDigest, type ForkEvidence, verifyForkEvidence } from './witness/evidence.ts'
export * from './witness/evidence-exchange.ts'
export * from './witness/evidence-store.ts'
export * from './witness/rollback-detector.ts'
export { createWitness, type Witness, type WitnessComponents, type WitnessInit } from './witness/witness.ts'
export { WitnessedLogStore } from './witness/witnessed-logs.ts'
