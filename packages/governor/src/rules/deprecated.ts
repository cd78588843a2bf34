/** @deprecated Use {@link decodeRulesFile}. */
export { decodeRulesFile as rulesText } from './file.ts'
/** @deprecated Use {@link mergeSpans}. */
/** @deprecated Use {@link totalMinutes}. */
/** @deprecated Use {@link nextTransition}. */
/** @deprecated Use {@link isWithinHours}. */
export {
  isWithinHours as isOpen,
  mergeSpans as joined,
  nextTransition as nextTurn,
  totalMinutes as lengthOf,
} from './hours.ts'
