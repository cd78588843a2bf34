/** @deprecated Use {@link ComplianceCheckComponents}. */
export type { ComplianceCheckComponents as CheckedLog } from './compliance/check.ts'
/** @deprecated Use {@link COMPLIANCE_PROFILES}. */
export { COMPLIANCE_PROFILES as PROFILES } from './compliance/profiles.ts'
/** @deprecated Use {@link LegalHold}. */
/** @deprecated Use {@link PurgeResult}. */
export type { LegalHold as Held, PurgeResult as Purged } from './compliance/retention.ts'
/** @deprecated Use {@link ExportRequest}. */
export type { ExportRequest as ExportOrder } from './export/exporter.ts'
/** @deprecated Use {@link ExportRecord}. */
export type { ExportRecord as Exported } from './export/format.ts'
/** @deprecated Use {@link LogHealth}. */
/** @deprecated Use {@link LogHealthComponents}. */
export type { LogHealth as Standing, LogHealthComponents as StandingComponents } from './own/log-health.ts'
/** @deprecated Use {@link createLogHealth}. */
export { createLogHealth as createStanding } from './own/log-health.ts'
/** @deprecated Use {@link LogStartRecord}. */
export type { LogStartRecord as Beginning } from './own/log-start-record.ts'
/** @deprecated Use {@link openLogStartRecord}. */
export { openLogStartRecord as openBeginning } from './own/log-start-record.ts'
/** @deprecated Use {@link LogStartStore}. */
/** @deprecated Use {@link LogStartStoreComponents}. */
export type {
  LogStartStore as Beginnings,
  LogStartStoreComponents as BeginningsComponents,
} from './own/log-start-store.ts'
/** @deprecated Use {@link openLogStartStore}. */
export { openLogStartStore as openBeginnings } from './own/log-start-store.ts'
/** @deprecated Use {@link VerificationFinding}. */
/** @deprecated Use {@link VerificationReport}. */
export type { VerificationFinding as Finding, VerificationReport as Verification } from './verification.ts'
/** @deprecated Use {@link ForkEvidence}. */
export type { ForkEvidence as Evidence } from './witness/evidence.ts'
/** @deprecated Use {@link EvidenceStore}. */
/** @deprecated Use {@link EvidenceStoreComponents}. */
/** @deprecated Use {@link StoredEvidence}. */
export type {
  EvidenceStore as EvidenceBook,
  EvidenceStoreComponents as EvidenceBookComponents,
  StoredEvidence as KeptEvidence,
} from './witness/evidence-store.ts'
/** @deprecated Use {@link createEvidenceStore}. */
export { createEvidenceStore as createEvidenceBook } from './witness/evidence-store.ts'
/** @deprecated Use {@link WitnessResponses}. */
/** @deprecated Use {@link RollbackDetector}. */
/** @deprecated Use {@link RollbackDetectorComponents}. */
/** @deprecated Use {@link WitnessedNotes}. */
export type {
  RollbackDetector as Inquiry,
  RollbackDetectorComponents as InquiryComponents,
  WitnessedNotes as KeptNotes,
  WitnessResponses as Answers,
} from './witness/rollback-detector.ts'
/** @deprecated Use {@link createRollbackDetector}. */
export { createRollbackDetector as createInquiry } from './witness/rollback-detector.ts'
