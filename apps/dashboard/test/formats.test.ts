import { afterEach, expect, it, vi } from 'vitest'
import { createFormatters } from '../src/i18n/formats.ts'

afterEach(() => vi.unstubAllEnvs())

it('DSH-2 shows times in the new zone after the time zone changed', () => {
  vi.stubEnv('TZ', 'UTC')
  const { clockTime } = createFormatters('en')
  expect(clockTime(0)).toBe('00:00')
  vi.stubEnv('TZ', 'Asia/Tokyo')
  expect(clockTime(0)).toBe('09:00')
})

it('DSK-8 rounds an estimate to one unit', () => {
  expect([0, 80_000, 148_000, 7_000_000].map(createFormatters('en').roughSpan)).toEqual([
    '1 second',
    '80 seconds',
    '2 minutes',
    '2 hours',
  ])
})
