import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { assembleSharedData } from '../src/index.ts'

const directory = mkdtempSync(join(tmpdir(), 'askee-shared-'))
afterAll(() => rmSync(directory, { recursive: true }))

function file(name: string, offset: number, content: string) {
  const path = join(directory, name)
  writeFileSync(path, content)
  return { offset, path, size: content.length }
}

describe('shared data from files', () => {
  it('CMP-11 reads any range across parts, filling the gaps with zeros', async () => {
    const parts = [
      file('b', 9, 'world'),
      { offset: 0, bytes: Buffer.from('ix') },
      file('e', 2, ''),
      file('a', 2, 'hello'),
    ]
    const image = Buffer.from('ixhello\0\0world\0')
    const shared = assembleSharedData(image.length, parts)
    for (let offset = 0; offset <= image.length + 1; offset++) {
      for (const length of [0, 1, 4, 20])
        expect(Buffer.from(await shared.read(offset, length))).toEqual(
          image.subarray(offset, offset + length),
        )
    }
  })

  it('CMP-11 fails with the file name if a file is rewritten between two reads', async () => {
    const part = file('rewritten', 0, 'abc')
    const shared = assembleSharedData(3, [part])
    await shared.read(0, 1)
    utimesSync(part.path, 1, 1)
    await expect(shared.read(1, 1)).rejects.toThrow(/rewritten cannot be read: .*it was changed/)
  })

  it('CMP-11 fails with the file name if the size of a file has changed', async () => {
    const part = file('grown', 0, 'abc')
    writeFileSync(part.path, 'abcd')
    await expect(assembleSharedData(3, [part]).read(0, 3)).rejects.toThrow(
      /grown cannot be read: .*from 3 to 4 bytes/,
    )
  })
})
