export type { /** @deprecated */ ScoreWeights as Weights } from '../src/monitor/baseline.ts'
export {
  /** @deprecated */ type BehaviorMonitor as Monitor,
  /** @deprecated */ type BehaviorMonitorInit as MonitorInit,
  /** @deprecated */ type BehaviorMonitorState as MonitorState,
  /** @deprecated */ behaviorMonitorStateSchema as monitorStateSchema,
  /** @deprecated */ createBehaviorMonitor as createMonitor,
} from '../src/monitor/monitor.ts'
export {
  /** @deprecated */ isLearningBaseline as isLearning,
  /** @deprecated */ isUnusuallySilent as isSilent,
} from '../src/monitor/profile.ts'
export type {
  /** @deprecated */ AnomalyEpisode as Episode,
  /** @deprecated */ AnomalyEvidence as Evidence,
  /** @deprecated */ RiskTier as Tier,
} from '../src/monitor/records.ts'
export {
  /** @deprecated */ type TelemetryFileState as FileState,
  /** @deprecated */ telemetryFileStateSchema as fileStateSchema,
} from '../src/telemetry/file.ts'
export type {
  /** @deprecated */ FileErrors as FileDamage,
  /** @deprecated */ FolderReadResult as FolderRead,
} from '../src/telemetry/folder.ts'
