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
  const make = (...imports: string[]): string => {
    const { path } = find(imports)
    new SnapshotCache().store(path, folder)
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

it('WSM-11 similar jobs share a snapshot, which has the private modules that they use', () => {
  const { find } = createCache()
  expect(find(['sklearn.svm.SVC', 'json'])).toEqual(
    find(['sklearn.tree', 'scipy.stats', 'pandas', 'numpy.linalg']),
  )
  expect(find(['scipy.fft']).path).not.toBe(find(['scipy.stats']).path)
  expect(find(['scipy._lib._util']).modules).toContain('scipy._lib._util')
})

it('WSM-11 only an intact snapshot is used, and using it leaves its time unchanged', () => {
  const { find, make } = createCache()
  const path = make()
  const { mtimeMs } = statSync(path)
  expect(find([])).toMatchObject({ state: 'cached', addedBytes: PAGE })
  expect(statSync(path).mtimeMs).toBe(mtimeMs)
  for (const damaged of [readFileSync(path).fill('y', PAGE, PAGE + 1), '']) {
    writeFileSync(path, damaged)
    expect(find([], true).state).toBe('missing')
  }
})

it('WSM-11 a single task gets a snapshot only if its imports were needed before', () => {
  const { find } = createCache()
  expect([find(['numpy'], true).state, find(['numpy'], true).state]).toEqual(['skipped', 'missing'])
})

it('WSM-11 the cache of snapshots is bounded', () => {
  const { folder, make } = createCache()
  for (let number = 0; number < 14; number++) make(`scipy.part${number}`)
  expect(globSync('*.snapshot', { cwd: folder })).toHaveLength(12)
})
