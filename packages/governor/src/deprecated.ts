/** @deprecated Use {@link PRESSURE_THRESHOLDS}. */
/** @deprecated Use {@link exceededPressures}. */
export { exceededPressures as feltIn, PRESSURE_THRESHOLDS as FELT } from './back-off.ts'
/** @deprecated Use {@link RuleEvaluation}. */
/** @deprecated Use {@link ObservedSignals}. */
export type { ObservedSignals as Observed, RuleEvaluation as Judgement } from './conditions.ts'
/** @deprecated Use {@link evaluateRules}. */
export { evaluateRules as judgeRules } from './conditions.ts'
/** @deprecated Use {@link ReplayInterval}. */
export type { ReplayInterval as Stretch } from './history.ts'
/** @deprecated Use {@link HISTORY_RETENTION_MS}. */
/** @deprecated Use {@link RECORD_INTERVAL_MS}. */
/** @deprecated Use {@link worstSignals}. */
export {
  HISTORY_RETENTION_MS as KEPT,
  RECORD_INTERVAL_MS as RECORD,
  worstSignals as worst,
} from './history.ts'
/** @deprecated Use {@link UserOverride}. */
/** @deprecated Use {@link AdmittedWork}. */
export type { AdmittedWork as Admitted, UserOverride as Wish } from './state.ts'
/** @deprecated Use {@link computeVerdict}. */
export { computeVerdict as judge } from './verdict.ts'
