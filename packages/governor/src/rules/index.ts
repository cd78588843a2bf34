/** The user's rules, as data and as a text file. This entry point also loads in a browser. */
export { CONTRADICTIONS, type Contradiction, findContradictions } from './contradictions.ts'
export * from './deprecated.ts'
export { decodeRulesFile, MAX_RULES_LENGTH, readRules, writeRules } from './file.ts'
export {
  isWithinHours,
  MINUTES_PER_DAY,
  MINUTES_PER_HOUR,
  MINUTES_PER_WEEK,
  mergeSpans,
  nextTransition,
  type Span,
  totalMinutes,
} from './hours.ts'
export {
  DEFAULT_RULES,
  PROFILES,
  type Profile,
  profileForPercent,
  type Rules,
  rulesSchema,
  UNATTENDED_RULES,
} from './rules.ts'
