import type { RulesView } from '@askee/client'
import { HOUR } from '@askee/core/units'
import { findRuleWarnings, type Rules, totalMinutes } from '@askee/governor/rules'

const CONTRADICTIONS: Readonly<Record<string, string>> = {
  'never/hours': 'No hour is allowed: it will never work.',
  'never/processor': 'It is allowed no processor time: it will never work.',
  'never/short-hours': 'Its hours are shorter than the time you must be away: it will never work.',
  'never/last-week': 'With these rules it would not have worked at all last week.',
  'fights/harder-while-here': 'It would work harder while you are here than while you are away.',
  'fights/heat': 'The processor is usually as hot as this limit: it would stop all the time.',
  'felt/while-here': 'It works while you are here: your other programs may get slower.',
  'fights/own-programs': 'You name a program that Askee itself runs as: it would wait for itself.',
  'never/low-threshold':
    'The processor, network or memory limit is so low that it would always wait. For no limit, write off.',
  'unclear/hours':
    'Some hours run from one morning into the next. Times use the 24-hour clock: five in the afternoon is 17:00.',
  'unclear/fraction': 'A percentage is below 1 %. For half, write 50 %.',
  'unmatched/wildcard':
    'Wildcards in "not beside" match nothing. Write the name, path or folder of the program.',
  'unmatched/space':
    'A name with a space in "not beside" counts as one program. Separate several programs with commas.',
  'unmatched/unsupported': 'This agent cannot see which programs run, so "not beside" has no effect.',
}

/** Returns warnings about rules that contradict each other. It needs no running agent, so it can check a fleet policy's rules. */
export function formatRuleWarnings(rules: Rules): string[] {
  return findRuleWarnings(rules).map((code) => `CAREFUL: ${CONTRADICTIONS[code] ?? code}`)
}

/** Formats the rules as a rules file, followed by statistics and warnings as comments. */
export function formatRules({
  rules,
  text,
  origin,
  contradictions,
  lastWeek,
  unmeasured = [],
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
    ...contradictions.map((code) => `# CAREFUL: ${CONTRADICTIONS[code] ?? code}`),
  ]
}

function hours(milliseconds: number): string {
  const value = milliseconds / HOUR
  return `${value < 10 ? Math.round(value * 10) / 10 : Math.round(value)} h`
}
