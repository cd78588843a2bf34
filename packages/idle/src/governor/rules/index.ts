/** The user's rules, as data and as a text file. This entry point also loads in a browser. */

export type { GovernorReasonCode } from '../state.ts'
export { findRuleWarnings, RULE_WARNING_CODES, type RuleWarningCode } from './contradictions.ts'
export {
  decodeRulesFile,
  formatRulesFile,
  isEmptyRulesFile,
  MAX_RULES_LENGTH,
  parseRulesFile,
} from './file.ts'
export {
  isWithinHours,
  MINUTES_PER_DAY,
  MINUTES_PER_HOUR,
  MINUTES_PER_WEEK,
  type MinuteSpan,
  mergeSpans,
  nextWorkingHoursBoundary,
  totalMinutes,
} from './hours.ts'
export { appliesDuringOverride } from './override.ts'
export * from './rules.ts'
export { listWiderRules } from './settings.ts'
export * from './switches.ts'
