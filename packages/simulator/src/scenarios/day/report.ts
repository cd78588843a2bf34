import type { Timestamp } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import type { DayReport } from './scenario.ts'
import { type DayScript, generateDayScript, type TimeSpan } from './script.ts'

/** The time that one character of the timeline represents. */
const CELL_DURATION = HOUR / 2
const NAME = 18

const NAMES: Readonly<Record<string, string>> = {
  'rules/user-active': 'in use',
  'rules/program': 'the game runs',
  'rules/processor-busy': 'processor busy',
  'rules/battery-low': 'battery low',
  'safety/hot': 'too hot',
}

/** Formats the day as a timeline of when the machine computed and which rules blocked work. */
export function formatDayTimeline(report: DayReport): string {
  const { seed, computedHours, expectedHours, passed, intervals } = report
  const day = generateDayScript(seed)
  const working = intervals.filter(({ state }) => state === 'working')
  const objecting = intervals.filter(({ state }) => state !== 'working')
  const codes = [...new Set(objecting.flatMap(({ reasons }) => reasons))]
  const hours = [0, 3, 6, 9, 12, 15, 18, 21].map((hour) => String(hour).padEnd((3 * HOUR) / CELL_DURATION))
  return [
    "A person's day, under the default rules, plus no work while the game runs:",
    ...storyOf(day),
    '',
    (' '.repeat(NAME) + hours.join('')).trimEnd(),
    row('computes', working, '█▄', day),
    ...codes.map((code) => {
      const spans = objecting.filter(({ reasons }) => reasons.includes(code))
      return row(NAMES[code] ?? code, spans, '━─', day)
    }),
    '',
    `Computed ${computedHours} h. The day's script and the rules allow ${expectedHours} h.`,
    passed ? 'They agree.' : 'They do NOT agree.',
  ].join('\n')
}

/** Formats one row of the timeline. `signs` has the characters for a fully and a partly covered cell. */
function row(name: string, spans: readonly TimeSpan[], signs: string, { midnight }: DayScript): string {
  const cells = Array.from({ length: DAY / CELL_DURATION }, (_, index) => {
    const [from, to] = [midnight + index * CELL_DURATION, midnight + (index + 1) * CELL_DURATION]
    const overlaps = spans.map((span) => Math.max(0, Math.min(to, span.to) - Math.max(from, span.from)))
    const time = overlaps.reduce((sum, overlap) => sum + overlap, 0)
    return time === 0 ? ' ' : signs[time === CELL_DURATION ? 0 : 1]
  })
  return (name.padEnd(NAME) + cells.join('')).trimEnd()
}

function storyOf({ works: [morning, afternoon], plays, game, unplugged, hot }: DayScript): readonly string[] {
  const clock = (at: Timestamp): string => new Date(at).toLocaleTimeString('sv-SE').slice(0, 5)
  const line = ({ from, to }: TimeSpan, what: string): string => `  ${clock(from)}-${clock(to)}  ${what}`
  return [
    line(morning, 'works'),
    line(hot, 'the sun makes the processor hot'),
    line(afternoon, 'works'),
    line(unplugged, 'on battery'),
    line(plays, `plays, and leaves the game open until ${clock(game.to)}`),
  ]
}
