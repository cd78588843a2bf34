export { /** @deprecated */ verifyAuditCheckpoint as openCheckpoint } from './checkpoint.ts'
export type { /** @deprecated */ ComplianceCheckComponents as CheckedLog } from './compliance/check.ts'
export { /** @deprecated */ countHeldSubjects as countHolds } from './compliance/holds.ts'
export type { /** @deprecated */ RetentionJurisdiction as Region } from './compliance/profile.ts'
export { /** @deprecated */ COMPLIANCE_PROFILES as PROFILES } from './compliance/profiles.ts'
export {
  /** @deprecated */ createRetentionService as createRetention,
  /** @deprecated */ type LegalHold as Held,
  /** @deprecated */ type PurgeResult as Purged,
  /** @deprecated */ type RetentionService as Retention,
} from './compliance/retention.ts'
export {
  /** @deprecated */ type AuditExporter as Exporter,
  /** @deprecated */ type AuditExporterComponents as ExporterComponents,
  /** @deprecated */ createAuditExporter as createExporter,
  /** @deprecated */ type ExportRequest as ExportOrder,
} from './export/exporter.ts'
export type { /** @deprecated */ ExportEventContent as Exported } from './export/format.ts'
export type { /** @deprecated */ ExportedRemovalEvent as ExportedRemoval } from './export/verify-export.ts'
export type { /** @deprecated */ DecryptedLogEntry as ReadEntry } from './log.ts'
export type { /** @deprecated */ AuditAlarm as Alarm } from './own/alarms.ts'
export {
  /** @deprecated */ createLogHealthTracker as createStanding,
  /** @deprecated */ type LogHealthTracker as Standing,
  /** @deprecated */ type LogHealthTrackerComponents as StandingComponents,
} from './own/log-health.ts'
export {
  /** @deprecated */ type LogStartRecord as Beginning,
  /** @deprecated */ verifyLogStartRecord as openBeginning,
} from './own/log-start-record.ts'
export {
  /** @deprecated */ type LogStartStore as Beginnings,
  /** @deprecated */ type LogStartStoreComponents as BeginningsComponents,
  /** @deprecated */ openLogStartStore as openBeginnings,
} from './own/log-start-store.ts'
export type { /** @deprecated */ LogSealingComponents as SealLogComponents } from './own/seals.ts'
export type {
  /** @deprecated */ VerificationFinding as Finding,
  /** @deprecated */ VerificationReport as Verification,
} from './verification.ts'
export {
  /** @deprecated */ type CheckpointService as Checkpointing,
  /** @deprecated */ type CheckpointServiceComponents as CheckpointingComponents,
  /** @deprecated */ type CheckpointServiceInit as CheckpointingInit,
  /** @deprecated */ createCheckpointService as createCheckpointing,
} from './witness/checkpointing.ts'
export {
  /** @deprecated */ type ForkEvidence as Evidence,
  /** @deprecated */ verifyForkEvidence as openEvidence,
} from './witness/evidence.ts'
export {
  /** @deprecated */ createEvidenceStore as createEvidenceBook,
  /** @deprecated */ type EvidenceStore as EvidenceBook,
  /** @deprecated */ type EvidenceStoreComponents as EvidenceBookComponents,
  /** @deprecated */ type StoredForkEvidence as KeptEvidence,
} from './witness/evidence-store.ts'
export {
  /** @deprecated */ type CheckpointsAtWitness as KeptNotes,
  /** @deprecated */ createRollbackDetector as createInquiry,
  /** @deprecated */ type RollbackDetector as Inquiry,
  /** @deprecated */ type RollbackDetectorComponents as InquiryComponents,
  /** @deprecated */ type WitnessSurveyResult as Answers,
} from './witness/rollback-detector.ts'
