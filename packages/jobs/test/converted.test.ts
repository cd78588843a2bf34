import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished, vi } from 'vitest'
import { convertModuleWithCache, LARGE_MODULE_THRESHOLD_BYTES } from '../src/program/converted.ts'

it.each<[string, (path: string) => void]>([
  ['empty', (path) => writeFileSync(path, '')],
  ['partly zeroed', (path) => writeFileSync(path, readFileSync(path).fill(0, 50, 60))],
  ['missing', (path) => rmSync(path)],
])('STO-3 rebuilds a cached program whose file is %s', async (_, damage) => {
  const cache = mkdtempSync(join(tmpdir(), 'askee-cache-'))
  vi.stubEnv('ASKEE_CACHE', cache)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(cache, { recursive: true })
  })
  const converted = 'x'.repeat(100)
  const convert = vi.fn(() => converted)
  const load = () =>
    convertModuleWithCache(new Uint8Array(LARGE_MODULE_THRESHOLD_BYTES), {}, '', convert, () => {}, 'a')
  await load()
  damage(join(cache, globSync('*/result', { cwd: cache })[0]!))
  expect([await load(), await load()]).toEqual([converted, converted])
  expect(convert).toHaveBeenCalledTimes(2)
})
