import { expect, it } from 'vitest'
import { extractCrashCount, formatCrashCount, nextCrashCount } from '../src/crash-recovery.ts'

it('DSK-4 restarts a crashing app three times, and then gives up', () => {
  expect([0, 1, 2, 3].map((crashes) => nextCrashCount(crashes, 1000))).toEqual([1, 2, 3, undefined])
})

it('DSK-4 forgets earlier crashes after an hour', () => {
  expect(nextCrashCount(3, 3_600_000)).toBe(1)
})

it('DSK-4 removes the crash count from the arguments of the next start', () => {
  expect(extractCrashCount(['--hidden', formatCrashCount(2)])).toEqual({ crashes: 2, args: ['--hidden'] })
  expect(extractCrashCount([]).crashes).toBe(0)
})
