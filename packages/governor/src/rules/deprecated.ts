// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link decodeRulesFile}. */
export { decodeRulesFile as rulesText } from './file.ts'
/** @deprecated Use {@link isWithinHours}. */
export { isWithinHours as isOpen } from './hours.ts'
/** @deprecated Use {@link mergeSpans}. */
export { mergeSpans as joined } from './hours.ts'
/** @deprecated Use {@link nextTransition}. */
export { nextTransition as nextTurn } from './hours.ts'
/** @deprecated Use {@link totalMinutes}. */
export { totalMinutes as lengthOf } from './hours.ts'
/** @deprecated Use {@link findContradictions}. */
export { findContradictions as contradictionsOf } from './contradictions.ts'
/** @deprecated Use {@link HOUR_MINUTES}. */
export { MINUTES_PER_HOUR as HOUR } from './hours.ts'
/** @deprecated Use {@link DAY_MINUTES}. */
export { MINUTES_PER_DAY as DAY } from './hours.ts'
/** @deprecated Use {@link WEEK_MINUTES}. */
export { MINUTES_PER_WEEK as WEEK } from './hours.ts'
/** @deprecated Use {@link profileForPercent}. */
export { profileForPercent as profileOf } from './rules.ts'
