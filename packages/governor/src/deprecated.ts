// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link findExceededPressureThresholds}. */
export { findExceededPressureThresholds as feltIn } from './back-off.ts'
/** @deprecated Use {@link PRESSURE_THRESHOLDS}. */
export { PRESSURE_THRESHOLDS as FELT } from './back-off.ts'
/** @deprecated Use {@link ObservedSignals}. */
export type { ObservedSignals as Observed } from './conditions.ts'
/** @deprecated Use {@link RuleEvaluation}. */
export type { RuleEvaluation as Judgement } from './conditions.ts'
/** @deprecated Use {@link evaluateRules}. */
export { evaluateRules as judgeRules } from './conditions.ts'
/** @deprecated Use {@link ReplayedHistoryInterval}. */
export type { ReplayedHistoryInterval as Stretch } from './history.ts'
/** @deprecated Use {@link HISTORY_RETENTION_MS}. */
export { HISTORY_RETENTION_MS as KEPT } from './history.ts'
/** @deprecated Use {@link HISTORY_INTERVAL_MS}. */
export { HISTORY_INTERVAL_MS as RECORD } from './history.ts'
/** @deprecated Use {@link mergeWorstSignals}. */
export { mergeWorstSignals as worst } from './history.ts'
/** @deprecated Use {@link WorkPermissionLevel}. */
export type { WorkPermissionLevel as Admitted } from './state.ts'
/** @deprecated Use {@link UserOverride}. */
export type { UserOverride as Wish } from './state.ts'
/** @deprecated Use {@link computeVerdict}. */
export { computeVerdict as judge } from './verdict.ts'
/** @deprecated Use {@link nextBackoffPercent}. */
export { nextBackoffPercent as backOff } from './back-off.ts'
/** @deprecated Use {@link observeSignals}. */
export { observeSignals as observe } from './conditions.ts'
/** @deprecated Use {@link replaySignalHistory}. */
export { replaySignalHistory as replay } from './history.ts'
/** @deprecated Use {@link endOfHistoryInterval}. */
export { endOfHistoryInterval as recordEnd } from './history.ts'
/** @deprecated Use {@link REASON_SOURCES}. */
export { REASON_SOURCES as SOURCES } from './state.ts'
/** @deprecated Use {@link totalAllowedWorkTime}. */
export { totalAllowedWorkTime as allowedTime } from './history.ts'
/** @deprecated Use {@link initialGovernorState}. */
export { initialGovernorState as initialGovernor } from './machine.ts'
/** @deprecated Use {@link ReasonSource}. */
export type { ReasonSource as Source } from './state.ts'
/** @deprecated Use {@link ReportedReason}. */
export type { ReportedReason as Report } from './state.ts'
/** @deprecated Use {@link SystemPressure}. */
export type { SystemPressure as Pressure } from './back-off.ts'
/** @deprecated Use {@link stepGovernorState}. */
export { stepGovernorState as step } from './machine.ts'
/** @deprecated Use {@link GovernorReason}. */
export type { GovernorReason as Reason } from './state.ts'
/** @deprecated Use {@link GovernorVerdict}. */
export type { GovernorVerdict as Verdict } from './state.ts'
