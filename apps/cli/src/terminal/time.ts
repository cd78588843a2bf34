import { HOUR, MINUTE, SECOND } from '@askee/core/units'

/** Formats milliseconds since 1970 as `2026-01-31 14:05 UTC`. */
export function formatUtcMinute(at: number): string {
  return `${new Date(at).toISOString().slice(0, 16).replace('T', ' ')} UTC`
}

/**
 * Formats the estimated remaining time, based on the rate so far. Returns an empty string if there is no estimate.
 * @param done the number of finished items
 * @param now milliseconds from the start until now
 * @param spent milliseconds from the start until the last item finished
 */
export function formatTimeLeft(done: number, total: number, spent: number, now: number): string {
  if (done === 0 || done >= total) return ''
  // If the next item is overdue, assume a lower rate.
  const each = Math.max(spent / done, now / (done + 1))
  const left = each * total - now
  if (left >= 2 * HOUR) return `about ${Math.round(left / HOUR)} hours left`
  if (left >= 2 * MINUTE) return `about ${Math.round(left / MINUTE)} minutes left`
  if (left >= 10 * SECOND) return `about ${Math.round(left / SECOND / 10) * 10} seconds left`
  return left >= SECOND ? 'some seconds left' : ''
}
