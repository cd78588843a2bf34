const SECOND = 1_000
const MINUTE = 60 * SECOND
const HOUR = 60 * MINUTE

/**
 * Estimates the remaining time from the rate so far; empty if there is no estimate.
 * @param done how many of `total` have finished, the last of them after `spent` ms
 * @param now ms since the beginning
 */
export function timeLeft(done: number, total: number, spent: number, now: number): string {
  if (done === 0 || done >= total) return ''
  // If the next one is overdue, the estimate of the rate drops.
  const each = Math.max(spent / done, now / (done + 1))
  const left = each * total - now
  if (left >= 2 * HOUR) return `about ${Math.round(left / HOUR)} hours left`
  if (left >= 2 * MINUTE) return `about ${Math.round(left / MINUTE)} minutes left`
  if (left >= 10 * SECOND) return `about ${Math.round(left / SECOND / 10) * 10} seconds left`
  return left >= SECOND ? 'some seconds left' : ''
}
