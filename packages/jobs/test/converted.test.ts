import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestOf } from '@askee/core'
import { instrument, meteringKeyOf } from '@askee/wasm'
import { buildLargeTask } from '@askee/wasm/testing'
import { expect, it, onTestFinished, vi } from 'vitest'
import { convertWithCache, findMeteredModule } from '../src/program/converted.ts'
import { instrumentForThisMachine } from '../src/program/prepare.ts'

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
  const load = () => convertWithCache('a', {}, '', convert, () => {})
  await load()
  damage(join(cache, globSync('*/result', { cwd: cache })[0]!))
  expect([await load(), await load()]).toEqual([converted, converted])
  expect(convert).toHaveBeenCalledTimes(2)
})

it('M-35 finds the module that a local run has metered, and writes nothing itself', async () => {
  const cache = useEmptyCache()
  const module = buildLargeTask()
  const key = meteringKeyOf(module)
  expect([await findMeteredModule(key), globSync('*', { cwd: cache })]).toEqual([undefined, []])
  const options = { maxMemoryBytes: 2 ** 30, checkpoints: false }
  const { bytes } = await instrumentForThisMachine(module, options, () => {})
  expect(digestOf((await findMeteredModule(key)) as Uint8Array)).toBe(digestOf(bytes))
})

it('M-35 meters a large module once for all memory sizes', async () => {
  useEmptyCache()
  const emit = vi.fn()
  for (const pages of [300, 400]) {
    const module = buildLargeTask({ min: pages, max: 1000 })
    const options = { maxMemoryBytes: 2 * pages * 65_536, checkpoints: false }
    const { bytes } = await instrumentForThisMachine(module, options, emit)
    expect(digestOf(bytes)).toBe(digestOf(instrument(module, options).bytes))
  }
  expect(emit).toHaveBeenCalledOnce()
})
