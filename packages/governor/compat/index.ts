export {
  /** @deprecated */ findExceededPressureThresholds as feltIn,
  /** @deprecated */ nextBackoffPercent as backOff,
  /** @deprecated */ PRESSURE_THRESHOLDS as FELT,
  /** @deprecated */ type SystemPressure as Pressure,
} from '../src/back-off.ts'
export {
  /** @deprecated */ evaluateRules as judgeRules,
  /** @deprecated */ type ObservedSignals as Observed,
  /** @deprecated */ observeSignals as observe,
  /** @deprecated */ type RuleEvaluation as Judgement,
} from '../src/conditions.ts'
export {
  /** @deprecated */ endOfHistoryInterval as recordEnd,
  /** @deprecated */ HISTORY_INTERVAL_MS as RECORD,
  /** @deprecated */ HISTORY_RETENTION_MS as KEPT,
  /** @deprecated */ mergeWorstSignals as worst,
  /** @deprecated */ type ReplayedHistoryInterval as Stretch,
  /** @deprecated */ replaySignalHistory as replay,
  /** @deprecated */ totalAllowedWorkTime as allowedTime,
} from '../src/history.ts'
export {
  /** @deprecated */ initialGovernorState as initialGovernor,
  /** @deprecated */ stepGovernorState as step,
} from '../src/machine.ts'
export {
  /** @deprecated */ type GovernorReason as Reason,
  /** @deprecated */ type GovernorVerdict as Verdict,
  /** @deprecated */ REASON_SOURCES as SOURCES,
  /** @deprecated */ type ReasonSource as Source,
  /** @deprecated */ type ReportedReason as Report,
  /** @deprecated */ type UserOverride as Wish,
  /** @deprecated */ type WorkPermissionLevel as Admitted,
} from '../src/state.ts'
export { /** @deprecated */ computeVerdict as judge } from '../src/verdict.ts'
