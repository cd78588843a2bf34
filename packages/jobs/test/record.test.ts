import { appendFileSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { RunRecord } from '../src/results/record.ts'

it('CMP-9 a reader follows a run record in chunks, past a damaged line that is longer than a chunk', () => {
  const directory = mkdtempSync(join(tmpdir(), 'askee-record-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  const output = join(directory, 'out')
  const reader = new RunRecord(output, 'read')
  expect([reader.refresh(), existsSync(output)]).toEqual([false, false])

  const writer = new RunRecord(output)
  const send = (campaign: string): void =>
    writer.save(Array.from({ length: 10 }, (_, index) => [`${index}`, { key: 'k', campaign, index }]))
  send('first')
  appendFileSync(join(output, '.askee-run.jsonl'), Buffer.alloc(1000))
  send('second')
  expect([reader.refresh(100), reader.entries.size]).toEqual([true, 2])
  while (reader.refresh(100));
  expect(reader.entries).toEqual(writer.entries)
  expect([...reader.campaigns]).toEqual(['first', 'second'])
})
