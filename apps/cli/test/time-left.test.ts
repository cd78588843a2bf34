import { expect, it } from 'vitest'
import { formatTimeLeft } from '../src/terminal/time.ts'

const SECOND = 1_000
const HOUR = 3_600 * SECOND

it.each([
  ['nothing is over yet', 0, 10, 0, 50 * SECOND, ''],
  ['all is over', 10, 10, 50 * SECOND, 50 * SECOND, ''],
  ['a tenth took a minute', 1, 10, 60 * SECOND, 60 * SECOND, 'about 9 minutes left'],
  ['time passes', 1, 10, 60 * SECOND, 90 * SECOND, 'about 9 minutes left'],
  ['half took a minute', 5, 10, 60 * SECOND, 60 * SECOND, 'about 60 seconds left'],
  ['a thousandth took a minute', 10, 10_000, 60 * SECOND, 60 * SECOND, 'about 17 hours left'],
  ['nearly all took ten seconds', 9, 10, 9 * SECOND, 9 * SECOND, 'some seconds left'],
  ['the second of three is very late', 1, 3, SECOND, 2 * HOUR, 'about 60 minutes left'],
  ['the last one is late', 9, 10, 9 * SECOND, HOUR, ''],
])('CLI-1 estimates the remaining time: %s', (_case, done, total, spent, now, words) => {
  expect(formatTimeLeft(done, total, spent, now)).toBe(words)
})
