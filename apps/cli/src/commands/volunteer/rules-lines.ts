import type { RulesView } from '@askee/client'
import { HOUR } from '@askee/core/units'
import { explainRuleWarning, findByCode } from '@askee/dashboard/english'
import { findRuleWarnings, type Rules, type RuleWarningCode, totalMinutes } from '@askee/idle/governor/rules'

/** What to write in a rules file instead. The window's controls need no such advice. */
const ADVICE = {
  'never/low-threshold': 'For no limit, write off.',
  'unclear/hours': 'Times use the 24-hour clock: five in the afternoon is 17:00.',
  'unclear/fraction': 'For half, write 50 %.',
  'unmatched/wildcard': 'The rule is "not beside".',
  'unmatched/space': 'The rule is "not beside".',
  'unmatched/unsupported': 'The rule is "not beside".',
} satisfies Partial<Record<RuleWarningCode, string>>

function formatWarning(code: string): string {
  return ['CAREFUL:', explainRuleWarning(code), findByCode(ADVICE, code)].filter(Boolean).join(' ')
}

/** Returns warnings about rules that contradict each other. It needs no running agent, so it can check a fleet policy's rules. */
export function formatRuleWarnings(rules: Rules): string[] {
  return findRuleWarnings(rules).map(formatWarning)
}

/** Formats the rules as a rules file, followed by statistics and warnings as comments. */
export function formatRules({
  rules,
  text,
  origin,
  contradictions,
  lastWeek,
  unmeasured,
}: RulesView): string[] {
  const { allowed, recorded } = lastWeek
  const would = `these rules would have allowed ${hours(allowed)} of work`
  return [
    text.trimEnd(),
    '',
    ...(origin === 'default' ? ['# Nobody has set rules: these are the defaults.'] : []),
    `# ${Math.round(totalMinutes(rules.hours) / 6) / 10} hours a week.`,
    recorded === 0
      ? '# No activity is recorded yet, so they cannot be tested against last week.'
      : `# Of the last ${hours(recorded)}, ${would}.`,
    ...unmeasured.map((key) => `# The rule "${key}" has no effect: this agent cannot measure that.`),
    ...contradictions.map((code) => `# ${formatWarning(code)}`),
  ]
}

function hours(milliseconds: number): string {
  const value = milliseconds / HOUR
  return `${value < 10 ? Math.round(value * 10) / 10 : Math.round(value)} h`
}
