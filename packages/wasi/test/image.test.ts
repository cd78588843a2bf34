import { describe, expect, it } from 'vitest'
import { computeImageLayout } from '../src/index.ts'

const MIB = 2 ** 20

describe('computeImageLayout', () => {
  const files = [
    { path: 'ref/genome.fa', size: 5000 * MIB + 1 },
    { path: 'notes.txt', size: 10 },
    { path: '/usr/lib/x.zip', size: 4 * MIB },
    { path: 'ref/empty', size: 0 },
  ]

  it('CMP-11 packs small files after the index and aligns large files to 1 MiB', () => {
    const { index, offsets, size } = computeImageLayout(files)
    expect(offsets).toEqual([MIB, index.byteLength, 5002 * MIB, index.byteLength + 10])
    expect(size).toBe(5006 * MIB)
  })

  it('CMP-11 gives the same layout for any order of the files', () => {
    const reversed = computeImageLayout(files.toReversed())
    expect({ ...reversed, offsets: reversed.offsets.toReversed() }).toEqual(computeImageLayout(files))
  })

  it('CMP-11 stores the bytes of a file with two paths once', () => {
    const { offsets, size } = computeImageLayout([...files, { path: 'a.zip', size: 4 * MIB, sameAs: 2 }])
    expect([offsets[4], size]).toEqual([offsets[2], 5006 * MIB])
  })

  it.each([['../a'], ['a//b'], ['/'], ['a', 'a'], ['a', '/a'], ['a', 'a/b'], ['a/b', 'a']])(
    'CMP-11 rejects invalid or conflicting paths: %s %s',
    (...paths) => {
      expect(() => computeImageLayout(paths.map((path) => ({ path, size: 1 })))).toThrow(
        `file ${paths.at(-1)}`,
      )
    },
  )
})
