export { /** @deprecated */ verifyAuditCheckpoint as openCheckpoint } from '../src/checkpoint.ts'
export type { /** @deprecated */ ComplianceCheckComponents as CheckedLog } from '../src/compliance/check.ts'
export { /** @deprecated */ countHeldSubjects as countHolds } from '../src/compliance/holds.ts'
export type { /** @deprecated */ RetentionJurisdiction as Region } from '../src/compliance/profile.ts'
export { /** @deprecated */ COMPLIANCE_PROFILES as PROFILES } from '../src/compliance/profiles.ts'
export {
  /** @deprecated */ createRetentionService as createRetention,
  /** @deprecated */ type LegalHold as Held,
  /** @deprecated */ type PurgeResult as Purged,
  /** @deprecated */ type RetentionService as Retention,
} from '../src/compliance/retention.ts'
export {
  /** @deprecated */ type AuditExporter as Exporter,
  /** @deprecated */ type AuditExporterComponents as ExporterComponents,
  /** @deprecated */ createAuditExporter as createExporter,
  /** @deprecated */ type ExportRequest as ExportOrder,
} from '../src/export/exporter.ts'
export type { /** @deprecated */ ExportEventContent as Exported } from '../src/export/format.ts'
export type {
  /** @deprecated */ ExportedRemovalEvent as ExportedRemoval,
} from '../src/export/verify-export.ts'
export type { /** @deprecated */ DecryptedLogEntry as ReadEntry } from '../src/log.ts'
export type { /** @deprecated */ AuditAlarm as Alarm } from '../src/own/alarms.ts'
export {
  /** @deprecated */ createLogHealthTracker as createStanding,
  /** @deprecated */ type LogHealthTracker as Standing,
  /** @deprecated */ type LogHealthTrackerComponents as StandingComponents,
} from '../src/own/log-health.ts'
export {
  /** @deprecated */ type LogStartRecord as Beginning,
  /** @deprecated */ verifyLogStartRecord as openBeginning,
} from '../src/own/log-start-record.ts'
export {
  /** @deprecated */ type LogStartStore as Beginnings,
  /** @deprecated */ type LogStartStoreComponents as BeginningsComponents,
  /** @deprecated */ openLogStartStore as openBeginnings,
} from '../src/own/log-start-store.ts'
export type { /** @deprecated */ LogSealingComponents as SealLogComponents } from '../src/own/seals.ts'
export type {
  /** @deprecated */ VerificationFinding as Finding,
  /** @deprecated */ VerificationReport as Verification,
} from '../src/verification.ts'
export {
  /** @deprecated */ type CheckpointService as Checkpointing,
  /** @deprecated */ type CheckpointServiceComponents as CheckpointingComponents,
  /** @deprecated */ type CheckpointServiceInit as CheckpointingInit,
  /** @deprecated */ createCheckpointService as createCheckpointing,
} from '../src/witness/checkpointing.ts'
export {
  /** @deprecated */ type ForkEvidence as Evidence,
  /** @deprecated */ verifyForkEvidence as openEvidence,
} from '../src/witness/evidence.ts'
export {
  /** @deprecated */ createEvidenceStore as createEvidenceBook,
  /** @deprecated */ type EvidenceStore as EvidenceBook,
  /** @deprecated */ type EvidenceStoreComponents as EvidenceBookComponents,
  /** @deprecated */ type StoredForkEvidence as KeptEvidence,
} from '../src/witness/evidence-store.ts'
export {
  /** @deprecated */ type CheckpointsAtWitness as KeptNotes,
  /** @deprecated */ createRollbackDetector as createInquiry,
  /** @deprecated */ type RollbackDetector as Inquiry,
  /** @deprecated */ type RollbackDetectorComponents as InquiryComponents,
  /** @deprecated */ type WitnessSurveyResult as Answers,
} from '../src/witness/rollback-detector.ts'
