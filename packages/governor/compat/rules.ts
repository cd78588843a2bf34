export {
  /** @deprecated */ findRuleWarnings as contradictionsOf,
  /** @deprecated */ RULE_WARNING_CODES as CONTRADICTIONS,
  /** @deprecated */ type RuleWarningCode as Contradiction,
} from '../src/rules/contradictions.ts'
export {
  /** @deprecated */ decodeRulesFile as rulesText,
  /** @deprecated */ formatRulesFile as writeRules,
  /** @deprecated */ parseRulesFile as readRules,
} from '../src/rules/file.ts'
export {
  /** @deprecated */ isWithinHours as isOpen,
  /** @deprecated */ MINUTES_PER_DAY as DAY,
  /** @deprecated */ MINUTES_PER_HOUR as HOUR,
  /** @deprecated */ MINUTES_PER_WEEK as WEEK,
  /** @deprecated */ type MinuteSpan as Span,
  /** @deprecated */ mergeSpans as joined,
  /** @deprecated */ nextWorkingHoursBoundary as nextTurn,
  /** @deprecated */ totalMinutes as lengthOf,
} from '../src/rules/hours.ts'
export {
  /** @deprecated */ CPU_PERCENT_BY_PROFILE as PROFILES,
  /** @deprecated */ type CpuUsageProfile as Profile,
  /** @deprecated */ profileForPercent as profileOf,
} from '../src/rules/rules.ts'
