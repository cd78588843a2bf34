/** What saving a record does to something that is already at its path. */
import { execFileSync } from 'node:child_process'
import { lstatSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, expect, it } from 'vitest'
import { saveRecord } from '../src/index.ts'

const RECORD = readFileSync(join(import.meta.dirname, 'released/version-2.crate.zip'))
const save = (path: string) => saveRecord(ReadableStream.from([RECORD]), path)

let folder: string
let target: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-save-'))
  target = join(folder, 'target')
  return () => rmSync(folder, { recursive: true })
})

it.each([
  ['an empty file', Buffer.alloc(0), undefined],
  ['a record of version 1', readFileSync(join(import.meta.dirname, 'released/version-1.crate.zip')), true],
])('CMP-25 replaces %s', async (_, content, hasReplaced) => {
  writeFileSync(target, content)
  expect((await save(target)).hasReplaced).toBe(hasReplaced)
  expect(readFileSync(target).equals(RECORD)).toBe(true)
})

it.each([
  ['a table', 'name,bp\n'],
  ['another archive', RECORD.toString('latin1').replaceAll('record.sig', 'report.txt')],
])('CMP-25 does not replace %s', async (_, content) => {
  writeFileSync(target, content, 'latin1')
  await expect(save(target)).rejects.toMatchObject({ code: 'file/exists' })
  expect([readdirSync(folder), readFileSync(target, 'latin1')]).toEqual([['target'], content])
})

it('CMP-25 refuses a folder before it reads the record', async () => {
  const stream = ReadableStream.from([RECORD])
  await expect(saveRecord(stream, folder)).rejects.toMatchObject({ code: 'file/is-a-folder' })
  expect((await stream.getReader().read()).done).toBe(false)
})

it.skipIf(process.platform === 'win32')('CMP-25 writes into a pipe', async () => {
  execFileSync('mkfifo', [target])
  const [received] = await Promise.all([readFile(target), save(target)])
  expect([received.equals(RECORD), lstatSync(target).isFIFO()]).toEqual([true, true])
})
