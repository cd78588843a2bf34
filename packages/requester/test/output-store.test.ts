import { type CampaignId, digestOf } from '@askee/core'
import { createMemoryBlockStore } from '@askee/core/testing'
import { MIB } from '@askee/core/units'
import { JOURNAL_MIGRATIONS, openDatabase } from '@askee/store'
import { expect, it, onTestFinished } from 'vitest'
import { createJournal } from '../src/journal/journal.ts'
import { OutputStore } from '../src/transfers/outputs.ts'

it('OPS-4 a campaign stays at the storage limit when an earlier output has been written meanwhile', async () => {
  const database = openDatabase(':memory:', JOURNAL_MIGRATIONS)
  onTestFinished(() => void database.close())
  const quota = { reserve: () => MIB, freeDiskBytes: () => Number.POSITIVE_INFINITY }
  const outputs = new OutputStore(createJournal(database), createMemoryBlockStore(), quota)
  const campaign = 'campaign' as CampaignId
  const output = new Uint8Array(MIB)
  const writing = outputs.keep(campaign, output, digestOf(output))
  expect(() => outputs.assertSpace(campaign, 2 * MIB)).toThrow('no space')
  await writing
  expect(outputs.problem(campaign)).toBe('storage-limit')
})
