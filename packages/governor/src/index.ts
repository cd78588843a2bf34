/**
 * Decides whether this machine works now. A state machine combines the user's override with reports about consents, safety and
 * rules. It returns which tasks may run, the machine's overall state, and the reasons for that state.
 */
export {
  findExceededPressureThresholds,
  nextBackoffPercent,
  PRESSURE_THRESHOLDS,
  type SystemPressure,
} from './back-off.ts'
export { evaluateRules, type ObservedSignals, observeSignals, type RuleEvaluation } from './conditions.ts'
export * from './deprecated.ts'
export { createGovernor, type Governor, type GovernorComponents } from './governor.ts'
export {
  endOfHistoryInterval,
  HISTORY_INTERVAL_MS,
  HISTORY_RETENTION_MS,
  mergeWorstSignals,
  type ReplayedHistoryInterval,
  replaySignalHistory,
  totalAllowedWorkTime,
} from './history.ts'
export { initialGovernorState, stepGovernorState } from './machine.ts'
export {
  type GovernorEffect,
  type GovernorEvent,
  type GovernorReason,
  type GovernorState,
  type GovernorVerdict,
  REASON_SOURCES,
  type ReasonSource,
  type ReportedReason,
  type UserOverride,
  type WorkPermissionLevel,
} from './state.ts'
export { computeVerdict } from './verdict.ts'
