/** Finds the parts of a line that depend on the clock, which is simulated in a task. */
import { systemClock } from '@askee/core'

const LABEL = '(?:(?:cpu|wall|clock|real|run|running|execution|user|system)[ _-]?time|elapsed|took)'
const DECIMAL = String.raw`\d{0,20}\.\d{1,20}(?:e[-+]?\d{1,3})?`
const NUMBER = String.raw`(?<![\w.])(?:${DECIMAL}|\d{1,20}(?:e[-+]?\d{1,3})?|inf|-?nan)`
const UNIT = '(?:(?:milli|micro|nano)?sec(?:ond)?s?|min(?:ute)?s?|[mun]?s)'
const CLOCK = String.raw`\d{1,4}:\d\d(?::\d\d)?(?:\.\d+|,\d{3}(?=[ \]]))?`
const MONTH = '(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]{0,6}'

/** Matches a report of the program's run time. A bare "time" is often a result, and does not match. */
const TIMING = new RegExp(String.raw`\b${LABEL}`, 'i')
const SPAN = String.raw`(?:(?<![\w.])${CLOCK}|${NUMBER}(?: {0,8}${UNIT}|u)\b)`
/** Only a duration next to its label is a run time. Another one in the line may be a result, such as a half-life. */
const DURATION = anyOf(
  String.raw`(?=[-\d.in])(?<=${LABEL}[^\d,;]{0,60})${SPAN}(?: {1,8}${SPAN}){0,3}`,
  String.raw`${SPAN}(?= {1,8}(?:of )?${LABEL}(?![ \t:=]{0,40}[\d.]))`,
  // Without a unit, the number must follow the label. "Elapsed: 365 days" is a result.
  String.raw`(?=[\d.])(?<=${LABEL}(?:[ _(\[]{1,2}(?:time|used|was|is|in|${UNIT})){0,3}[ \t:=")\]]{0,40})(?:(?<!took )${DECIMAL}|${NUMBER}\b(?! [a-z]|\.\d))`,
)
const RATE = anyOf(
  String.raw`${NUMBER}(?= ?[a-z]{0,20}/s(?:ec)?\b)`,
  String.raw`(?=[-\d.in])(?<=/s(?:ec)?[:=] {0,40})${NUMBER}`,
)
const DATE = anyOf(
  String.raw`\b\d{4}[-/]\d\d[-/]\d\d`,
  String.raw`\b${MONTH} {1,2}\d\d?\b.{1,16}?\b\d{4}\b`,
  String.raw`\b\d\d?[ -]${MONTH}[ -]\d{4}\b`,
  String.raw`\b(?:Mon|Tues?|Wed(?:nes)?|Thu(?:rs)?|Fri|Sat(?:ur)?|Sun)(?:day)?\b`,
  String.raw`${CLOCK}(?: ?[AP]M)?(?: ?[-+]\d\d:?\d\d| (?:UTC|[A-Z]{2,3}T)\b)?`,
)

function anyOf(...patterns: string[]): RegExp {
  return new RegExp(patterns.join('|'), 'gi')
}

/** A line with this date is taken to show when the program ran. */
function hasTodaysDate(line: string): boolean {
  const now = new Date(systemClock.now())
  const [, name, , year] = now.toDateString().split(' ')
  const [month, day] = [`0?${now.getMonth() + 1}`, `0?${now.getDate()}`]
  const forms = [`${year}[-/]${month}[-/]${day}(?!\\d)`, `${name}\\w* +${day}\\b.{1,16}\\b${year}\\b`]
  return new RegExp(`\\b(?:${forms.join('|')}|${day}[ -]${name}\\w*[ -]${year}\\b)`).test(line)
}

/**
 * Returns a pattern for the times in a line, if it has any. A rate such as `5 litres/sec` may be a result, so it counts as the
 * program's speed only if it varies between the native runs.
 */
export function findTimes(task: string, natives: readonly string[]): RegExp | undefined {
  const [native = ''] = natives
  const patterns = [
    hasTodaysDate(native) && DATE,
    TIMING.test(task) && TIMING.test(native) && DURATION,
    natives.some((line) => line !== native && `${line.match(RATE)}` !== `${native.match(RATE)}`) && RATE,
  ].flatMap((pattern) => (pattern ? pattern.source : []))
  return patterns.length === 0 ? undefined : anyOf(...patterns)
}
