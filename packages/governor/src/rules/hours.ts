import type { Milliseconds, Timestamp } from '@askee/core'
import { z } from 'zod'

export const HOUR = 60
export const DAY = 24 * HOUR
/** Minutes of a week, which begins on Monday at 0:00. */
export const WEEK = 7 * DAY
const MINUTE_MS: Milliseconds = 60_000

const minute = z.number().int().min(0).max(WEEK)
const spanSchema = z
  .strictObject({ from: minute, to: minute })
  .refine(({ from, to }) => from < to, 'ends before it begins')
/** A part of the week in minutes, its end not included. By the clock on the wall. */
export type Span = z.output<typeof spanSchema>

/** In order, and apart from each other. */
export const hoursSchema = z.array(spanSchema).max(1000).transform(joined)

/** The same minutes in as few spans as it takes. */
export function joined(spans: readonly Span[]): Span[] {
  const whole: Span[] = []
  for (const span of [...spans].sort((a, b) => a.from - b.from)) {
    const last = whole.at(-1)
    if (last !== undefined && span.from <= last.to) {
      whole[whole.length - 1] = { from: last.from, to: Math.max(last.to, span.to) }
    } else whole.push(span)
  }
  return whole
}

/** Minutes that spans which are apart take together. */
export function lengthOf(spans: readonly Span[]): number {
  return spans.reduce((sum, { from, to }) => sum + to - from, 0)
}

/** Whether a span runs from one morning into the next, as `9-5` does when it is read on the 24-hour clock. */
export function isTwelveHourRange({ from, to }: Span): boolean {
  const [start, end] = [from % DAY, to % DAY]
  return to - from < DAY && HOUR <= end && end < start && start < 13 * HOUR
}

export function isOpen(hours: readonly Span[], at: Timestamp): boolean {
  const minute = minuteOfWeek(at)
  return hours.some(({ from, to }) => from <= minute && minute < to)
}

/** When the hours open if they are closed at that time, or close if they are open; null when they never do. */
export function nextTurn(hours: readonly Span[], at: Timestamp): Timestamp | null {
  const isOpenNow = isOpen(hours, at)
  const minute = minuteOfWeek(at)
  const edges = joined(hours)
    .filter(({ from, to }) => !(from === 0 && to === WEEK))
    .map(({ from, to }) => (isOpenNow ? to % WEEK : from))
    // A span that goes on after midnight of Sunday does not close there.
    .filter((edge) => !isOpenNow || !hours.some(({ from, to }) => from <= edge && edge < to))
    .map((edge) => (edge > minute ? edge : edge + WEEK))
  return edges.length === 0 ? null : dateOf(at, Math.min(...edges) - Math.floor(minute))
}

/** Whole minutes; a clock has no week, so its parts are asked. */
function minuteOfWeek(at: Timestamp): number {
  const date = new Date(at)
  return ((date.getDay() + 6) % 7) * DAY + date.getHours() * HOUR + date.getMinutes()
}

/** So many minutes later by the clock on the wall: an hour that summer time takes or gives is not counted. */
function dateOf(at: Timestamp, minutes: number): Timestamp {
  const date = new Date(at - (at % MINUTE_MS))
  date.setMinutes(date.getMinutes() + minutes)
  return date.getTime()
}
