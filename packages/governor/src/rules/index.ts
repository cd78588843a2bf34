/** The user's rules, as data and as a text file. This entry point also loads in a browser. */
export { CONTRADICTIONS, type Contradiction, contradictionsOf } from './contradictions.ts'
export * from './deprecated.ts'
export { decodeRulesFile, MAX_RULES_LENGTH, readRules, writeRules } from './file.ts'
export {
  DAY,
  HOUR,
  isWithinHours,
  mergeSpans,
  nextTransition,
  type Span,
  totalMinutes,
  WEEK,
} from './hours.ts'
export {
  DEFAULT_RULES,
  PROFILES,
  type Profile,
  profileOf,
  type Rules,
  rulesSchema,
  UNATTENDED_RULES,
} from './rules.ts'
