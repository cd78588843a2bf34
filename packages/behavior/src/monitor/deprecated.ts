// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link FileErrors}. */
export type { FileErrors as FileDamage } from '../telemetry/folder.ts'
/** @deprecated Use {@link FolderReadResult}. */
export type { FolderReadResult as FolderRead } from '../telemetry/folder.ts'
/** @deprecated Use {@link AnomalyEpisode}. */
export type { AnomalyEpisode as Episode } from './records.ts'
/** @deprecated Use {@link ScoreWeights}. */
export type { ScoreWeights as Weights } from './baseline.ts'
/** @deprecated Use {@link AnomalyEvidence}. */
export type { AnomalyEvidence as Evidence } from './records.ts'
/** @deprecated Use {@link RiskTier}. */
export type { RiskTier as Tier } from './records.ts'
/** @deprecated Use {@link isLearningBaseline}. */
export { isLearningBaseline as isLearning } from './profile.ts'
/** @deprecated Use {@link BehaviorMonitorInit}. */
export type { BehaviorMonitorInit as MonitorInit } from './monitor.ts'
/** @deprecated Use {@link behaviorMonitorStateSchema}. */
export { behaviorMonitorStateSchema as monitorStateSchema } from './monitor.ts'
/** @deprecated Use {@link BehaviorMonitorState}. */
export type { BehaviorMonitorState as MonitorState } from './monitor.ts'
/** @deprecated Use {@link BehaviorMonitor}. */
export type { BehaviorMonitor as Monitor } from './monitor.ts'
/** @deprecated Use {@link createBehaviorMonitor}. */
export { createBehaviorMonitor as createMonitor } from './monitor.ts'
/** @deprecated Use {@link isUnusuallySilent}. */
export { isUnusuallySilent as isSilent } from './profile.ts'
/** @deprecated Use {@link TelemetryFileState}. */
export type { TelemetryFileState as FileState } from '../telemetry/file.ts'
/** @deprecated Use {@link telemetryFileStateSchema}. */
export { telemetryFileStateSchema as fileStateSchema } from '../telemetry/file.ts'
