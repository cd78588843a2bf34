import { createReadStream, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { ContentGroupView, ControlClient } from '@askee/client'
import { expect, it, onTestFinished } from 'vitest'
import { exportRecord } from '../src/commands/jobs/export-record.ts'
import { describeContents, omitsNames } from '../src/commands/jobs/record-listing.ts'

const VERSION_1 = new URL('../../../packages/record/test/released/version-1.crate.zip', import.meta.url)

it('CMP-25 saves the record of an agent of 0.6.0, and warns that nobody has listed its contents', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-record-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const campaign = { id: 'a'.repeat(64), purpose: 'tests', state: 'finished', submitted: 0, tasks: 1 }
  const client = {
    campaigns: async () => [campaign],
    status: async () => ({ features: ['records'] }),
    jobRecord: async () => createReadStream(VERSION_1),
  } as unknown as ControlClient
  const output = join(folder, 'job.zip')
  expect(await exportRecord(client, campaign.id, { output })).toMatchObject({
    path: output,
    contents: [],
    warnings: [expect.stringMatching(/older version.*replaced.*Update Askee/)],
  })
})

it('CMP-25 lists every package, and counts the content that has no names', () => {
  const entries = Array.from({ length: 12 }, (_, i) => ({ name: `p${i}`, version: '1.0', bytes: 2000 }))
  const contents: ContentGroupView[] = [
    { kind: 'packages', count: 12, bytes: 24_000, entries },
    { kind: 'receipts', count: 500, bytes: 900, entries: [] },
  ]
  expect(describeContents(contents)).toMatch(/: 12 \(24 kB\)\n.* 2 kB {2}p11 1\.0\nReceipts: 500 \(900 B\)$/s)
  expect(omitsNames(contents)).toBe(false)
})
