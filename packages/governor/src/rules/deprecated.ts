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
