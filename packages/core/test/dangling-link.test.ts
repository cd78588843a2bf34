import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { mkdir } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { toFileError } from '../src/file-errors.ts'

it.skipIf(process.platform === 'win32').each(['link', 'link/below'])(
  'CLI-1 names the missing target when %s cannot be created',
  async (path) => {
    const folder = mkdtempSync(join(tmpdir(), 'askee-link-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    symlinkSync('disk/askee', join(folder, 'link'))
    const error = await mkdir(join(folder, path), { recursive: true }).catch(toFileError)
    expect(error).toMatchObject({
      code: 'file/missing',
      message: expect.stringContaining('leads to disk/askee'),
    })
  },
)
