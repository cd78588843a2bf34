import { buffer } from 'node:stream/consumers'
import type { CampaignId } from '@askee/core'
import type { Requester } from '@askee/requester'
import { expect, it } from 'vitest'
import { archiveResults, previewResult, readPart } from '../../../src/features/campaigns/archive.ts'

const OUTPUTS = ['größer', 'x'.repeat(20_000), 'a\0b']
const tasks = [
  ...OUTPUTS.map((output, index) => ({ index, result: { output, trap: null } })),
  { index: 3, result: null },
]
const requester = {
  overview: async () => ({ job: { format: 'task' }, tasks }),
  taskNames: () => undefined,
  taskRows: () => undefined,
  outputSize: async (_: string, text: string) => Buffer.byteLength(text),
  output: async (_: string, text: string, { offset, length }: { offset: number; length: number }) =>
    Buffer.from(text).subarray(offset, offset + length),
} as unknown as Requester

it.each([
  ['a short text whole', 0, [{ path: '0.out', size: 8, text: 'größer' }], true],
  ['the beginning of a long text', 1, [{ path: '1.out', size: 20_000, text: 'x'.repeat(16_384) }], false],
  ['no content of a binary file', 2, [{ path: '2.out', size: 3, text: null }], false],
  ['nothing of an unfinished task', 3, [], true],
])('DSK-8 a preview has %s', async (_, index, files, isComplete) => {
  expect(await previewResult(requester, '' as CampaignId, index)).toEqual({ files, isComplete })
})

it('DSH-1 an archive has readable files, and no name that starts like a Windows drive', async () => {
  const part = await readPart(requester, '' as CampaignId)
  const archive = await buffer(archiveResults([{ ...part, names: new Map([[0, 'a:1.csv']]) }]).stream)
  expect(archive.includes('a%3A1.csv.out')).toBe(true)
  // The mode is at offset 40 of an entry in the central directory.
  expect(archive.readUInt16LE(archive.indexOf('PK\x01\x02') + 40).toString(8)).toBe('100644')
})
