import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PassThrough } from 'node:stream'
import { systemRandom } from '@askee/core'
import { renderQrPng } from '@askee/discovery/pictures'
import { createOwnerRoot } from '@askee/keys'
import { afterAll, afterEach, expect, it, vi } from 'vitest'
import { askForSecret } from '../src/commands/copied.ts'
import { formatAdoptionLine, readShareFile, recoverRootFromShares } from '../src/commands/keys/shares.ts'
import { createRecoveryCheckCommand, readRecoverySecret } from '../src/commands/recovery/recovery-code.ts'
import { resolveInvitation } from '../src/commands/volunteer/join.ts'
import { printNote } from '../src/terminal/output.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
}))

const folder = mkdtempSync(join(tmpdir(), 'askee-copied-'))
afterAll(() => rmSync(folder, { recursive: true }))
afterEach(() => void vi.restoreAllMocks())

const { root, shares } = await createOwnerRoot({ total: 3, threshold: 2 }, systemRandom)
const [first, second, third] = shares as [string, string, string]

function save(name: string, content: string | Uint8Array): string {
  writeFileSync(join(folder, name), content)
  return join(folder, name)
}

function typeIn(text: string): void {
  vi.spyOn(process, 'stdin', 'get').mockReturnValue(new PassThrough().end(text) as never)
}

it('REC-1 reads a share file that was wrapped, quoted and saved as UTF-16', async () => {
  const adoption = new Uint8Array(200).fill(7)
  const text = `share ${first}\n\n${formatAdoptionLine(adoption)}\n`.replace(/.{1,72}\n?/g, '> $&\r\n')
  const file = save('share', Buffer.from(`\ufeff${text}`, 'utf16le'))
  expect(await readShareFile(file)).toEqual({ share: first, adoptions: [adoption] })
})

it('KEY-1 takes shares from a picture and standard input, and names a damaged spare one', async () => {
  typeIn(second)
  const share = [save('a.png', renderQrPng(first)), '-', save('torn.txt', third.slice(0, -9))]
  expect((await recoverRootFromShares({ share })).root.id).toBe(root.id)
  expect(printNote).toHaveBeenCalledWith(expect.stringContaining('torn.txt is mistyped'))
})

it('PER-8 says what to do with a file that is not text', async () => {
  const word = save('code.docx', `PK\x03\x04\x14\0${'\0'.repeat(24)}word/document.xml`)
  await expect(readRecoverySecret({ code: word })).rejects.toThrow('only plain text')
  await expect(readRecoverySecret({ share: [save('a', '%PDF-1.7\0')] })).rejects.toThrow('only plain text')
})

it('PER-8 never repeats a secret that was given as an argument', async () => {
  const group = first.slice(8, 15)
  const attempts = [
    () => readRecoverySecret({ share: [first] }),
    () => readRecoverySecret({ code: `ASKEE:RECOVERY1:${group}` }),
    () => resolveInvitation(`${group}-XXXX`),
    () =>
      createRecoveryCheckCommand()
        .exitOverride()
        .parseAsync(['--share', ...first.split('-')], { from: 'user' }),
  ]
  for (const attempt of attempts)
    await expect(attempt()).rejects.toMatchObject({
      code: 'cli/usage',
      message: expect.not.stringContaining(group),
    })
})

it('REC-1 asks for the rest of a key that is pasted in two lines', async () => {
  vi.spyOn(process.stderr, 'write').mockReturnValue(true)
  typeIn('ABC-DE\nFGH\nnext command\n')
  expect(await askForSecret('Key: ', 8)).toBe('ABC-DE\nFGH')
})
