// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link decodeRulesFile}. */
export { decodeRulesFile as rulesText } from './file.ts'
/** @deprecated Use {@link isWithinHours}. */
export { isWithinHours as isOpen } from './hours.ts'
/** @deprecated Use {@link mergeSpans}. */
export { mergeSpans as joined } from './hours.ts'
/** @deprecated Use {@link nextWorkingHoursBoundary}. */
export { nextWorkingHoursBoundary as nextTurn } from './hours.ts'
/** @deprecated Use {@link totalMinutes}. */
export { totalMinutes as lengthOf } from './hours.ts'
/** @deprecated Use {@link findRuleWarnings}. */
export { findRuleWarnings as contradictionsOf } from './contradictions.ts'
/** @deprecated Use {@link MINUTES_PER_HOUR}. */
export { MINUTES_PER_HOUR as HOUR } from './hours.ts'
/** @deprecated Use {@link MINUTES_PER_DAY}. */
export { MINUTES_PER_DAY as DAY } from './hours.ts'
/** @deprecated Use {@link MINUTES_PER_WEEK}. */
export { MINUTES_PER_WEEK as WEEK } from './hours.ts'
/** @deprecated Use {@link profileForPercent}. */
export { profileForPercent as profileOf } from './rules.ts'
/** @deprecated Use {@link RULE_WARNING_CODES}. */
export { RULE_WARNING_CODES as CONTRADICTIONS } from './contradictions.ts'
/** @deprecated Use {@link RuleWarningCode}. */
export type { RuleWarningCode as Contradiction } from './contradictions.ts'
/** @deprecated Use {@link CPU_PERCENT_BY_PROFILE}. */
export { CPU_PERCENT_BY_PROFILE as PROFILES } from './rules.ts'
/** @deprecated Use {@link formatRulesFile}. */
export { formatRulesFile as writeRules } from './file.ts'
/** @deprecated Use {@link parseRulesFile}. */
export { parseRulesFile as readRules } from './file.ts'
/** @deprecated Use {@link MinuteSpan}. */
export type { MinuteSpan as Span } from './hours.ts'
/** @deprecated Use {@link CpuUsageProfile}. */
export type { CpuUsageProfile as Profile } from './rules.ts'
