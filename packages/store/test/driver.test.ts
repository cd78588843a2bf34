import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { loadSqliteDriver, lockDirectory } from '../src/index.ts'

const loader = vi.hoisted(() => ({ message: '' }))
vi.mock('better-sqlite3-multiple-ciphers', () => ({
  default: class {
    constructor() {
      throw Object.assign(new Error(loader.message), { code: 'ERR_DLOPEN_FAILED' })
    }
  },
}))

it.each([
  ["/lib64/libm.so.6: version `GLIBC_2.29' not found", 'store/system-too-old', 'askee doctor --build-sqlite'],
  ["libstdc++.so.6: version `GLIBCXX_3.4.29' not found", 'store/system-too-old', 'lacks GLIBCXX_3.4.29'],
  ['failed to map segment from shared object', 'store/no-driver', 'failed to map segment'],
])('OPS-5 explains the loader’s error "%s"', (message, code, advice) => {
  const folder = mkdtempSync(join(tmpdir(), 'askee-driver-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  loader.message = message
  for (const open of [loadSqliteDriver, () => lockDirectory(folder)])
    expect(open).toThrow(expect.objectContaining({ code, message: expect.stringContaining(advice) }))
})
