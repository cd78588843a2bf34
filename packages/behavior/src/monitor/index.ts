/**
 * Learns a baseline from each source's events, and reports anomalies with their evidence. It also parses the event logs of
 * web sites into such events.
 */
export { type FileState, fileStateSchema } from '../telemetry/file.ts'
export { type FileErrors, type FolderReadResult, readFolder } from '../telemetry/folder.ts'
export type { ScoreWeights } from './baseline.ts'
export * from './deprecated.ts'
export {
  createMonitor,
  type Monitor,
  type MonitorInit,
  type MonitorState,
  monitorStateSchema,
} from './monitor.ts'
export { isLearningBaseline, isSilent } from './profile.ts'
export type {
  AgentBehavioralProfile,
  AnomalyEpisode,
  AnomalyEvidence,
  BehavioralEvent,
  RiskTier,
} from './records.ts'
