import { describe, expect, it } from 'vitest'
import { restrictiveTermsWarnings } from '../src/commands/consent/limits.ts'

describe('the check for overly restrictive consent terms', () => {
  it('CLI-1 CON-3 warns about storage and bandwidth limits only if they are too low for any task', () => {
    expect(restrictiveTermsWarnings({ storageGbMax: 1, bandwidthMbpsMax: 10 })).toEqual([])
    expect(restrictiveTermsWarnings({ storageGbMax: 0.001, bandwidthMbpsMax: 0.1 })).toEqual([])
    expect(restrictiveTermsWarnings({ storageGbMax: 0, bandwidthMbpsMax: 1 })).toEqual([
      expect.stringMatching(/^No storage is allowed: nothing can run .*--storage-gb/),
    ])
    expect(restrictiveTermsWarnings({ storageGbMax: 0.000_01, bandwidthMbpsMax: 0 })).toEqual([
      expect.stringMatching(/^0\.00001 GB of storage is less than most programs/),
      expect.stringMatching(/^No network traffic is allowed.*--bandwidth-mbps/),
    ])
  })

  it.each([
    [{ ramMbMax: 2 }, /2 GiB is 2048/],
    [{ maxDurationHours: 0.0001 }, /less than a second/],
    [{ minReputation: 0.5 }, /until then nothing runs/],
    [{ data: ['task' as const] }, /learns this computer's engine/],
  ])('CON-3 warns about the terms %j', (terms, warning) => {
    expect(restrictiveTermsWarnings(terms)).toEqual([expect.stringMatching(warning)])
  })
})
