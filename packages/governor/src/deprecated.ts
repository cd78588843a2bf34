export {
  /** @deprecated */ findExceededPressureThresholds as feltIn,
  /** @deprecated */ nextBackoffPercent as backOff,
  /** @deprecated */ PRESSURE_THRESHOLDS as FELT,
  /** @deprecated */ type SystemPressure as Pressure,
} from './back-off.ts'
export {
  /** @deprecated */ evaluateRules as judgeRules,
  /** @deprecated */ type ObservedSignals as Observed,
  /** @deprecated */ observeSignals as observe,
  /** @deprecated */ type RuleEvaluation as Judgement,
} from './conditions.ts'
export {
  /** @deprecated */ endOfHistoryInterval as recordEnd,
  /** @deprecated */ HISTORY_INTERVAL_MS as RECORD,
  /** @deprecated */ HISTORY_RETENTION_MS as KEPT,
  /** @deprecated */ mergeWorstSignals as worst,
  /** @deprecated */ type ReplayedHistoryInterval as Stretch,
  /** @deprecated */ replaySignalHistory as replay,
  /** @deprecated */ totalAllowedWorkTime as allowedTime,
} from './history.ts'
export {
  /** @deprecated */ initialGovernorState as initialGovernor,
  /** @deprecated */ stepGovernorState as step,
} from './machine.ts'
export {
  /** @deprecated */ type GovernorReason as Reason,
  /** @deprecated */ type GovernorVerdict as Verdict,
  /** @deprecated */ REASON_SOURCES as SOURCES,
  /** @deprecated */ type ReasonSource as Source,
  /** @deprecated */ type ReportedReason as Report,
  /** @deprecated */ type UserOverride as Wish,
  /** @deprecated */ type WorkPermissionLevel as Admitted,
} from './state.ts'
export { /** @deprecated */ computeVerdict as judge } from './verdict.ts'
