import type { ContentGroupView } from '@askee/client'
import { expect, it } from 'vitest'
import { describeContents, omitsNames } from '../src/commands/jobs/record-listing.ts'

it('CMP-25 lists every package, and counts the content that has no names', () => {
  const entries = Array.from({ length: 12 }, (_, i) => ({ name: `p${i}`, version: '1.0', bytes: 2000 }))
  const contents: ContentGroupView[] = [
    { kind: 'packages', count: 12, bytes: 24_000, entries },
    { kind: 'receipts', count: 500, bytes: 900, entries: [] },
  ]
  expect(describeContents(contents)).toMatch(/: 12 \(24 kB\)\n.* 2 kB {2}p11 1\.0\nReceipts: 500 \(900 B\)$/s)
  expect(omitsNames(contents)).toBe(false)
})
