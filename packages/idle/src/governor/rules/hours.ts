import type { Timestamp } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { z } from 'zod'

export const MINUTES_PER_HOUR = 60
export const MINUTES_PER_DAY = 24 * MINUTES_PER_HOUR
/** Minutes in a week. The week begins on Monday at 0:00. */
export const MINUTES_PER_WEEK = 7 * MINUTES_PER_DAY

const minute = z.number().int().min(0).max(MINUTES_PER_WEEK)
const spanSchema = z
  .strictObject({ from: minute, to: minute })
  .refine(({ from, to }) => from <= to, 'ends before it begins')
/** A half-open range of minutes of the week, in local time. */
export type MinuteSpan = z.output<typeof spanSchema>

/** Working hours, normalized to sorted, disjoint spans. */
export const workingHoursSchema = z.array(spanSchema).max(1000).transform(mergeSpans)

/** Sorts spans, drops empty ones, and merges those that overlap or touch. */
export function mergeSpans(spans: readonly MinuteSpan[]): MinuteSpan[] {
  const whole: MinuteSpan[] = []
  for (const span of spans.filter(({ from, to }) => from < to).sort((a, b) => a.from - b.from)) {
    const last = whole.at(-1)
    if (last !== undefined && span.from <= last.to) {
      whole[whole.length - 1] = { from: last.from, to: Math.max(last.to, span.to) }
    } else whole.push(span)
  }
  return whole
}

/** Total minutes of disjoint spans. */
export function totalMinutes(spans: readonly MinuteSpan[]): number {
  return spans.reduce((sum, { from, to }) => sum + to - from, 0)
}

/** Whether a span was probably meant on the 12-hour clock: read literally, `9-5` runs from 9:00 to 5:00 the next morning. */
export function looksLikeTwelveHourClock({ from, to }: MinuteSpan): boolean {
  const [start, end] = [from % MINUTES_PER_DAY, to % MINUTES_PER_DAY]
  return (
    to - from < MINUTES_PER_DAY && MINUTES_PER_HOUR <= end && end < start && start < 13 * MINUTES_PER_HOUR
  )
}

export function isWithinHours(hours: readonly MinuteSpan[], at: Timestamp): boolean {
  const minute = minuteOfWeek(at)
  return hours.some(({ from, to }) => from <= minute && minute < to)
}

/**
 * The next time at which the working hours begin or end; null if there is none. The hours follow the clock on the wall, so a
 * change to or from daylight saving time can itself begin or end them.
 */
export function nextWorkingHoursBoundary(hours: readonly MinuteSpan[], at: Timestamp): Timestamp | null {
  const spans = mergeSpans(hours)
  if (totalMinutes(spans) % MINUTES_PER_WEEK === 0) return null
  const edges = spans.flatMap(({ from, to }) => [from, to])
  const isOpen = isWithinHours(spans, at)
  let time = at - (at % MINUTE)
  do {
    const minute = minuteOfWeek(time)
    const next = Math.min(...edges.map((edge) => (edge > minute ? edge : edge + MINUTES_PER_WEEK)))
    time = stopAtClockChange(time, time + (next - minute) * MINUTE)
  } while (isWithinHours(spans, time) === isOpen)
  return time
}

/** Whole minutes since Monday 0:00, in local time. */
function minuteOfWeek(at: Timestamp): number {
  const date = new Date(at)
  return ((date.getDay() + 6) % 7) * MINUTES_PER_DAY + date.getHours() * MINUTES_PER_HOUR + date.getMinutes()
}

/** Returns the first minute up to `to` whose offset from UTC differs from that at `from`, or else `to`. */
function stopAtClockChange(from: Timestamp, to: Timestamp): Timestamp {
  const hasChanged = (at: Timestamp): boolean =>
    new Date(at).getTimezoneOffset() !== new Date(from).getTimezoneOffset()
  if (to - from <= MINUTE || !hasChanged(to)) return to
  const middle = from + Math.floor((to - from) / MINUTE / 2) * MINUTE
  return hasChanged(middle) ? stopAtClockChange(from, middle) : stopAtClockChange(middle, to)
}
