// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link ComplianceCheckComponents}. */
export type { ComplianceCheckComponents as CheckedLog } from './compliance/check.ts'
/** @deprecated Use {@link COMPLIANCE_PROFILES}. */
export { COMPLIANCE_PROFILES as PROFILES } from './compliance/profiles.ts'
/** @deprecated Use {@link LegalHold}. */
export type { LegalHold as Held } from './compliance/retention.ts'
/** @deprecated Use {@link PurgeResult}. */
export type { PurgeResult as Purged } from './compliance/retention.ts'
/** @deprecated Use {@link ExportRequest}. */
export type { ExportRequest as ExportOrder } from './export/exporter.ts'
/** @deprecated Use {@link ExportRecord}. */
export type { ExportRecord as Exported } from './export/format.ts'
/** @deprecated Use {@link LogHealth}. */
export type { LogHealth as Standing } from './own/log-health.ts'
/** @deprecated Use {@link LogHealthComponents}. */
export type { LogHealthComponents as StandingComponents } from './own/log-health.ts'
/** @deprecated Use {@link createLogHealth}. */
export { createLogHealth as createStanding } from './own/log-health.ts'
/** @deprecated Use {@link LogStartRecord}. */
export type { LogStartRecord as Beginning } from './own/log-start-record.ts'
/** @deprecated Use {@link verifyLogStartRecord}. */
export { verifyLogStartRecord as openBeginning } from './own/log-start-record.ts'
/** @deprecated Use {@link LogStartStore}. */
export type { LogStartStore as Beginnings } from './own/log-start-store.ts'
/** @deprecated Use {@link LogStartStoreComponents}. */
export type { LogStartStoreComponents as BeginningsComponents } from './own/log-start-store.ts'
/** @deprecated Use {@link openLogStartStore}. */
export { openLogStartStore as openBeginnings } from './own/log-start-store.ts'
/** @deprecated Use {@link VerificationFinding}. */
export type { VerificationFinding as Finding } from './verification.ts'
/** @deprecated Use {@link VerificationReport}. */
export type { VerificationReport as Verification } from './verification.ts'
/** @deprecated Use {@link ForkEvidence}. */
export type { ForkEvidence as Evidence } from './witness/evidence.ts'
/** @deprecated Use {@link EvidenceStore}. */
export type { EvidenceStore as EvidenceBook } from './witness/evidence-store.ts'
/** @deprecated Use {@link EvidenceStoreComponents}. */
export type { EvidenceStoreComponents as EvidenceBookComponents } from './witness/evidence-store.ts'
/** @deprecated Use {@link StoredEvidence}. */
export type { StoredEvidence as KeptEvidence } from './witness/evidence-store.ts'
/** @deprecated Use {@link createEvidenceStore}. */
export { createEvidenceStore as createEvidenceBook } from './witness/evidence-store.ts'
/** @deprecated Use {@link RollbackDetector}. */
export type { RollbackDetector as Inquiry } from './witness/rollback-detector.ts'
/** @deprecated Use {@link RollbackDetectorComponents}. */
export type { RollbackDetectorComponents as InquiryComponents } from './witness/rollback-detector.ts'
/** @deprecated Use {@link CheckpointsAtWitness}. */
export type { CheckpointsAtWitness as KeptNotes } from './witness/rollback-detector.ts'
/** @deprecated Use {@link WitnessResponses}. */
export type { WitnessResponses as Answers } from './witness/rollback-detector.ts'
/** @deprecated Use {@link createRollbackDetector}. */
export { createRollbackDetector as createInquiry } from './witness/rollback-detector.ts'
/** @deprecated Use {@link DecryptedLogEntry}. */
export type { DecryptedLogEntry as ReadEntry } from './log.ts'
/** @deprecated Use {@link verifyAuditCheckpoint}. */
export { verifyAuditCheckpoint as openCheckpoint } from './checkpoint.ts'
/** @deprecated Use {@link verifyForkEvidence}. */
export { verifyForkEvidence as openEvidence } from './witness/evidence.ts'
/** @deprecated Use {@link countHeldSubjects}. */
export { countHeldSubjects as countHolds } from './compliance/holds.ts'
/** @deprecated Use {@link LogSealingComponents}. */
export type { LogSealingComponents as SealLogComponents } from './own/seals.ts'
