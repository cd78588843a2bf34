export {
  /** @deprecated */ type TelemetryFileState as FileState,
  /** @deprecated */ telemetryFileStateSchema as fileStateSchema,
} from '../telemetry/file.ts'
export type {
  /** @deprecated */ FileErrors as FileDamage,
  /** @deprecated */ FolderReadResult as FolderRead,
} from '../telemetry/folder.ts'
export type { /** @deprecated */ ScoreWeights as Weights } from './baseline.ts'
export {
  /** @deprecated */ type BehaviorMonitor as Monitor,
  /** @deprecated */ type BehaviorMonitorInit as MonitorInit,
  /** @deprecated */ type BehaviorMonitorState as MonitorState,
  /** @deprecated */ behaviorMonitorStateSchema as monitorStateSchema,
  /** @deprecated */ createBehaviorMonitor as createMonitor,
} from './monitor.ts'
export {
  /** @deprecated */ isLearningBaseline as isLearning,
  /** @deprecated */ isUnusuallySilent as isSilent,
} from './profile.ts'
export type {
  /** @deprecated */ AnomalyEpisode as Episode,
  /** @deprecated */ AnomalyEvidence as Evidence,
  /** @deprecated */ RiskTier as Tier,
} from './records.ts'
