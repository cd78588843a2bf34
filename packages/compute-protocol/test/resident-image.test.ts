import { expect, it, vi } from 'vitest'
import { ResidentImage } from '../src/resident-image.ts'

function imageOf(text: string) {
  const bytes = Buffer.alloc(600_000, text)
  const read = vi.fn(async (offset: number, length: number) => bytes.subarray(offset, offset + length))
  return { bytes, size: bytes.length, read }
}

it('CMP-11 an image that is opened repeatedly is read from disk once, until it is released', async () => {
  const [resident, image] = [new ResidentImage(), imageOf('seven b')]
  const first = resident.open('a', image)
  for (const offset of [300_001, 5, 599_999, 600_000]) {
    const read = await resident.open('a', image).read(offset, 400_000)
    expect(image.bytes.subarray(offset, offset + 400_000).equals(read)).toBe(true)
  }
  expect(image.read).toHaveBeenCalledTimes(3)
  resident.release()
  await first.read(0, 1)
  expect(image.read).toHaveBeenCalledTimes(4)
})

it('CMP-11 an open image keeps its own content after another has become resident', async () => {
  const resident = new ResidentImage()
  let text = ''
  for (const reader of [...'aabb'].map((key) => resident.open(key, imageOf(key))))
    text += Buffer.from(await reader.read(0, 1))
  expect(text).toBe('aabb')
})
