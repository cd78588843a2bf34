import { MINUTES_PER_DAY, MINUTES_PER_HOUR, type MinuteSpan, mergeSpans } from '@askee/idle/governor/rules'

const between = (first: number, last: number, from: number, to: number): readonly MinuteSpan[] =>
  setHoursInRectangle(
    [],
    [
      { day: first, hour: from },
      { day: last, hour: to - 1 },
    ],
    true,
  )
const NIGHTS = [...between(0, 6, 0, 6), ...between(0, 6, 22, 24)]
const WEEKENDS = between(5, 6, 0, 24)

/** The schedules that one click selects. The texts name the hours of the night. */
export const HOUR_PRESETS = {
  always: between(0, 6, 0, 24),
  nights: mergeSpans(NIGHTS),
  weekends: WEEKENDS,
  nightsAndWeekends: mergeSpans([...NIGHTS, ...WEEKENDS]),
} as const

/** An hour of the week; Monday is day 0. */
export interface HourOfWeek {
  readonly day: number
  readonly hour: number
}

function hourOfWeekToSpan({ day, hour }: HourOfWeek): MinuteSpan {
  const from = day * MINUTES_PER_DAY + hour * MINUTES_PER_HOUR
  return { from, to: from + MINUTES_PER_HOUR }
}

/** Whether the schedule allows work during all, some or none of an hour. A rules file may allow only part of an hour. */
export function classifyHourCoverage(
  hours: readonly MinuteSpan[],
  cell: HourOfWeek,
): 'all' | 'some' | 'none' {
  const { from, to } = hourOfWeekToSpan(cell)
  const minutes = hours.reduce(
    (sum, span) => sum + Math.max(0, Math.min(to, span.to) - Math.max(from, span.from)),
    0,
  )
  return minutes === MINUTES_PER_HOUR ? 'all' : minutes > 0 ? 'some' : 'none'
}

/** Allows or forbids all hours in the rectangle between two cells. */
export function setHoursInRectangle(
  hours: readonly MinuteSpan[],
  [a, b]: readonly [HourOfWeek, HourOfWeek],
  isAllowed: boolean,
): readonly MinuteSpan[] {
  const [first, last] = [Math.min(a.day, b.day), Math.max(a.day, b.day)]
  const spans = Array.from({ length: last - first + 1 }, (_, more) => ({
    from: hourOfWeekToSpan({ day: first + more, hour: Math.min(a.hour, b.hour) }).from,
    to: hourOfWeekToSpan({ day: first + more, hour: Math.max(a.hour, b.hour) }).to,
  }))
  if (isAllowed) return mergeSpans([...hours, ...spans])
  return spans.reduce<readonly MinuteSpan[]>((rest, { from, to }) => {
    const left = rest.flatMap((span) => [
      { from: span.from, to: Math.min(span.to, from) },
      { from: Math.max(span.from, to), to: span.to },
    ])
    return left.filter((span) => span.from < span.to)
  }, hours)
}
