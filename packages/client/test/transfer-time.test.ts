import { expect, it } from 'vitest'
import { estimateTransferTime } from '../src/transfer-time.ts'

const TRANSFER = {
  direction: 'download',
  kind: 'program',
  count: 1,
  bytes: 1e7,
  totalBytes: 6e7,
  bytesPerSecond: 5e6,
  limit: 'consent',
} as const

it('GOV-9 estimates the time that a moving transfer still needs', () => {
  expect(estimateTransferTime(TRANSFER)).toBe(10_000)
})

it.each([{ limit: 'paused' }, { limit: 'stalled' }, { bytesPerSecond: 0 }, { totalBytes: 0 }] as const)(
  'GOV-9 estimates no time for a transfer with %o',
  (change) => expect(estimateTransferTime({ ...TRANSFER, ...change })).toBeUndefined(),
)
