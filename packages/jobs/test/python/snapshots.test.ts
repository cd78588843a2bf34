import { globSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { encodeSnapshot } from '@askee/wasm'
import { expect, it, onTestFinished } from 'vitest'
import { SnapshotCache } from '../../src/python/snapshots.ts'

const PAGE = 65_536

function createCache() {
  const folder = mkdtempSync(join(tmpdir(), 'askee-snapshots-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, '.askee-before'), Buffer.alloc(PAGE))
  writeFileSync(join(folder, '.askee-after'), Buffer.alloc(2 * PAGE, 'x'))
  /** Looks as a new process does. */
  const find = (imports: string[], maySkip = false) =>
    new SnapshotCache().find({ folder, code: '', imports, maySkip })
  const make = async (...imports: string[]): Promise<string> => {
    const { path } = await find(imports)
    await new SnapshotCache().store(path, folder)
    return path
  }
  return { folder, find, make }
}

it.for([[[]], [[0]], [[16_383, 16_384, 3 * PAGE - 1]], [[5, 3 * PAGE, 5 * PAGE - 1]]] as [number[]][])(
  'WSM-11 a snapshot restores the changes at %j',
  ([changes]) => {
    const before = Buffer.alloc(3 * PAGE, 'abc')
    const after = Buffer.concat([before], 5 * PAGE)
    for (const at of changes) after[at] = 1
    const snapshot = Buffer.concat(encodeSnapshot(before, after))
    const memory = Buffer.concat([before], before.length + snapshot.readUInt32LE(0) * PAGE)
    for (let range = 1, at = PAGE; range <= snapshot.readUInt32LE(4); range++)
      at += snapshot.copy(
        memory,
        snapshot.readUInt32LE(8 * range) - 2 ** 24,
        at,
        at + snapshot.readUInt32LE(8 * range + 4),
      )
    expect(memory.equals(after)).toBe(true)
  },
)

it('WSM-11 similar jobs share a snapshot, which has the private modules that they use', async () => {
  const { find } = createCache()
  expect(await find(['sklearn.svm.SVC', 'json'])).toEqual(
    await find(['sklearn.tree', 'scipy.stats', 'pandas', 'numpy.linalg']),
  )
  expect((await find(['scipy.fft'])).path).not.toBe((await find(['scipy.stats'])).path)
  expect((await find(['scipy._lib._util'])).modules).toContain('scipy._lib._util')
})

it('WSM-11 only an intact snapshot is used, and using it leaves its time unchanged', async () => {
  const { find, make } = createCache()
  const path = await make()
  const { mtimeMs } = statSync(path)
  expect(await find([])).toMatchObject({ state: 'cached', addedBytes: PAGE })
  expect(statSync(path).mtimeMs).toBe(mtimeMs)
  for (const damaged of [readFileSync(path).fill('y', PAGE, PAGE + 1), '']) {
    writeFileSync(path, damaged)
    expect((await find([], true)).state).toBe('missing')
  }
})

it('WSM-11 a single task gets a snapshot only if its imports were needed before', async () => {
  const { find } = createCache()
  expect([(await find(['numpy'], true)).state, (await find(['numpy'], true)).state]).toEqual([
    'skipped',
    'missing',
  ])
})

it('WSM-11 the cache of snapshots is bounded', async () => {
  const { folder, make } = createCache()
  for (let number = 0; number < 14; number++) await make(`scipy.part${number}`)
  expect(globSync('*.snapshot', { cwd: folder })).toHaveLength(12)
})
