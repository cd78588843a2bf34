import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { eraseSecondCopy, readSecondCopy, writeSecondCopy } from '../src/second-copy.ts'

vi.mock(import('node:fs'), async (importOriginal) => {
  const fs = await importOriginal()
  return { ...fs, rmSync: vi.fn(fs.rmSync) }
})

it('STO-3 waits on Windows while a virus scanner has a second copy open', () => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-copy-'))
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
  onTestFinished(() => {
    platform.mockRestore()
    rmSync(folder, { recursive: true })
  })
  const lockOnce = () =>
    vi.mocked(rmSync).mockImplementationOnce(() => {
      throw Object.assign(new Error('locked'), { code: 'EBUSY' })
    })
  const path = join(folder, 'file')
  lockOnce()
  writeSecondCopy(path, Uint8Array.of(1))
  expect(readSecondCopy(path)).toEqual(Uint8Array.of(1))
  lockOnce()
  eraseSecondCopy(path)
  expect(readSecondCopy(path)).toBeUndefined()
})
