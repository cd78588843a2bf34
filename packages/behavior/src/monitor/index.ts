/**
 * Learns a baseline from each source's events, and reports anomalies with their evidence. It also parses the event logs of
 * web sites into such events.
 */

export { type TelemetryFileState, telemetryFileStateSchema } from '../telemetry/file.ts'
export { type FileErrors, type FolderReadResult, readFolder } from '../telemetry/folder.ts'
export type { SkippedFile } from '../telemetry/listing.ts'
export {
  createSentinel,
  type Sentinel,
  sentinelSettingsSchema,
  sentinelStateSchema,
} from '../telemetry/sentinel.ts'
export {
  createSourceReport,
  type GuessingReport,
  type TelemetrySourceReport,
} from '../telemetry/source-report.ts'
export type { ScoreWeights } from './baseline.ts'
export {
  type BehaviorMonitor,
  type BehaviorMonitorInit,
  type BehaviorMonitorState,
  behaviorMonitorStateSchema,
  createBehaviorMonitor,
} from './monitor.ts'
export { isLearningBaseline, isUnusuallySilent } from './profile.ts'
export type {
  AgentBehavioralProfile,
  AnomalyEpisode,
  AnomalyEvidence,
  BehavioralEvent,
  RiskTier,
} from './records.ts'
