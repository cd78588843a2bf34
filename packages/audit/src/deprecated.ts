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
/** @deprecated Use {@link ExportEventContent}. */
export type { ExportEventContent as Exported } from './export/format.ts'
/** @deprecated Use {@link LogHealthTracker}. */
export type { LogHealthTracker as Standing } from './own/log-health.ts'
/** @deprecated Use {@link LogHealthTrackerComponents}. */
export type { LogHealthTrackerComponents as StandingComponents } from './own/log-health.ts'
/** @deprecated Use {@link createLogHealthTracker}. */
export { createLogHealthTracker as createStanding } from './own/log-health.ts'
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
/** @deprecated Use {@link StoredForkEvidence}. */
export type { StoredForkEvidence as KeptEvidence } from './witness/evidence-store.ts'
/** @deprecated Use {@link createEvidenceStore}. */
export { createEvidenceStore as createEvidenceBook } from './witness/evidence-store.ts'
/** @deprecated Use {@link RollbackDetector}. */
export type { RollbackDetector as Inquiry } from './witness/rollback-detector.ts'
/** @deprecated Use {@link RollbackDetectorComponents}. */
export type { RollbackDetectorComponents as InquiryComponents } from './witness/rollback-detector.ts'
/** @deprecated Use {@link CheckpointsAtWitness}. */
export type { CheckpointsAtWitness as KeptNotes } from './witness/rollback-detector.ts'
/** @deprecated Use {@link WitnessSurveyResult}. */
export type { WitnessSurveyResult as Answers } from './witness/rollback-detector.ts'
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
/** @deprecated Use {@link RetentionJurisdiction}. */
export type { RetentionJurisdiction as Region } from './compliance/profile.ts'
/** @deprecated Use {@link RetentionService}. */
export type { RetentionService as Retention } from './compliance/retention.ts'
/** @deprecated Use {@link createRetentionService}. */
export { createRetentionService as createRetention } from './compliance/retention.ts'
/** @deprecated Use {@link AuditExporterComponents}. */
export type { AuditExporterComponents as ExporterComponents } from './export/exporter.ts'
/** @deprecated Use {@link AuditExporter}. */
export type { AuditExporter as Exporter } from './export/exporter.ts'
/** @deprecated Use {@link createAuditExporter}. */
export { createAuditExporter as createExporter } from './export/exporter.ts'
/** @deprecated Use {@link ExportedRemovalEvent}. */
export type { ExportedRemovalEvent as ExportedRemoval } from './export/verify-export.ts'
/** @deprecated Use {@link AuditAlarm}. */
export type { AuditAlarm as Alarm } from './own/alarms.ts'
/** @deprecated Use {@link CheckpointServiceComponents}. */
export type { CheckpointServiceComponents as CheckpointingComponents } from './witness/checkpointing.ts'
/** @deprecated Use {@link CheckpointServiceInit}. */
export type { CheckpointServiceInit as CheckpointingInit } from './witness/checkpointing.ts'
/** @deprecated Use {@link CheckpointService}. */
export type { CheckpointService as Checkpointing } from './witness/checkpointing.ts'
/** @deprecated Use {@link createCheckpointService}. */
export { createCheckpointService as createCheckpointing } from './witness/checkpointing.ts'
