import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestOf } from '@askee/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import {
  convertModuleWithCache,
  findMeteredModule,
  LARGE_MODULE_THRESHOLD_BYTES,
} from '../src/program/converted.ts'
import { instrumentForThisMachine } from '../src/program/prepare.ts'

vi.mock('@askee/wasm', async (original) => ({
  ...(await original<object>()),
  instrument: () => ({ bytes: Uint8Array.of(7) }),
}))

function useEmptyCache(): string {
  const cache = mkdtempSync(join(tmpdir(), 'askee-cache-'))
  vi.stubEnv('ASKEE_CACHE', cache)
  onTestFinished(() => {
    vi.unstubAllEnvs()
    rmSync(cache, { recursive: true })
  })
  return cache
}

it.each<[string, (path: string) => void]>([
  ['empty', (path) => writeFileSync(path, '')],
  ['partly zeroed', (path) => writeFileSync(path, readFileSync(path).fill(0, 50, 60))],
  ['missing', (path) => rmSync(path)],
])('STO-3 rebuilds a cached program whose file is %s', async (_, damage) => {
  const cache = useEmptyCache()
  const converted = 'x'.repeat(100)
  const convert = vi.fn(() => converted)
  const load = () =>
    convertModuleWithCache(new Uint8Array(LARGE_MODULE_THRESHOLD_BYTES), {}, '', convert, () => {}, 'a')
  await load()
  damage(join(cache, globSync('*/result', { cwd: cache })[0]!))
  expect([await load(), await load()]).toEqual([converted, converted])
  expect(convert).toHaveBeenCalledTimes(2)
})

it('M-35 finds the module that a local run has metered for the same memory limit, and writes nothing itself', async () => {
  const cache = useEmptyCache()
  const module = new Uint8Array(LARGE_MODULE_THRESHOLD_BYTES)
  const digest = digestOf(module)
  expect([await findMeteredModule(digest, 2 ** 30), globSync('*', { cwd: cache })]).toEqual([undefined, []])
  await instrumentForThisMachine(module, { maxMemoryBytes: 2 ** 30, checkpoints: false }, () => {})
  expect(await findMeteredModule(digest, 2 ** 30)).toEqual(Uint8Array.of(7))
  expect(await findMeteredModule(digest, 2 ** 29)).toBeUndefined()
})
