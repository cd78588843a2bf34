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
