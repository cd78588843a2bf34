import { describe, expect, it } from 'vitest'
import { layoutImage } from '../src/index.ts'

const MIB = 2 ** 20

describe('layoutImage', () => {
  const files = [
    { path: 'ref/genome.fa', size: 5000 * MIB + 1 },
    { path: 'notes.txt', size: 10 },
    { path: '/usr/lib/x.zip', size: 4 * MIB },
    { path: 'ref/empty', size: 0 },
  ]

  it('WSM-8 packs small files after the index and aligns large files to 1 MiB', () => {
    const { index, offsets, size } = layoutImage(files)
    expect(offsets).toEqual([MIB, index.byteLength, 5002 * MIB, index.byteLength + 10])
    expect(size).toBe(5006 * MIB)
  })

  it('WSM-8 gives the same layout for any order of the files', () => {
    const reversed = layoutImage(files.toReversed())
    expect({ ...reversed, offsets: reversed.offsets.toReversed() }).toEqual(layoutImage(files))
  })

  it.each([['../a'], ['a//b'], ['/'], ['a', 'a'], ['a', '/a'], ['a', 'a/b'], ['a/b', 'a']])(
    'WSM-8 rejects invalid or conflicting paths: %s %s',
    (...paths) => {
      expect(() => layoutImage(paths.map((path) => ({ path, size: 1 })))).toThrow(`file ${paths.at(-1)}`)
    },
  )
})
