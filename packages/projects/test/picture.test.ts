import { errorCode } from '@askee/core'
import { chooseCaseCount, seededRandom } from '@askee/core/testing'
import { expect, it } from 'vitest'
import { PROJECT_LIMITS } from '../src/content.ts'
import { convertPicture } from '../src/picture.ts'
import { createNoisyPng, createPng, inspectJpeg } from './pictures.ts'

/** Black, and transparent in its top left corner. */
const CORNER = createPng(48, 32, (x, y) => [0, 0, 0, x < 16 && y < 16 ? 0 : 255])

function withOrientation(file: Uint8Array, orientation: number): Buffer {
  const tiff = `4d4d002a000000080001011200030000000100${orientation.toString(16).padStart(2, '0')}000000000000`
  const segment = Buffer.concat([Buffer.from('Exif\0\0'), Buffer.from(tiff, 'hex'), Buffer.from('GPS 52.5N')])
  const header = Buffer.of(0xff, 0xe1, 0, segment.length + 2)
  return Buffer.concat([file.subarray(0, 2), header, segment, file.subarray(2)])
}

it('DSK-5 shrinks a picture to the limits of size and bytes', () => {
  expect(inspectJpeg(convertPicture(createPng(1600, 40, () => [9, 9, 9, 255])))).toMatchObject({
    width: 800,
    height: 20,
  })
  expect(convertPicture(createNoisyPng(500, 400)).length).toBeLessThanOrEqual(PROJECT_LIMITS.pictureBytes)
})

it.each([
  [1, 48, [4, 4]],
  [2, 48, [44, 4]],
  [3, 48, [44, 28]],
  [4, 48, [4, 28]],
  [5, 32, [4, 4]],
  [6, 32, [28, 4]],
  [7, 32, [28, 44]],
  [8, 32, [4, 44]],
] as const)('DSK-5 turns a photograph with the EXIF orientation %i upright', (orientation, width, [x, y]) => {
  const upright = inspectJpeg(convertPicture(withOrientation(convertPicture(CORNER), orientation)))
  expect([upright.width, upright.isBright(x, y), upright.isBright(width - 1 - x, y)]).toEqual([
    width,
    true,
    false,
  ])
})

it('DSK-5 drops metadata and appended data', () => {
  const file = Buffer.concat([withOrientation(convertPicture(CORNER), 1), Buffer.from('<script>')])
  expect(Buffer.from(convertPicture(file)).toString('latin1')).not.toMatch(/GPS|Exif|<script>/)
})

it('DSK-5 refuses other formats, and huge pictures before it decodes them', () => {
  const hugePng = Buffer.from(CORNER)
  hugePng.writeUInt32BE(2 ** 30, 16)
  const hugeJpeg = Buffer.from(convertPicture(CORNER))
  hugeJpeg.fill(0xff, hugeJpeg.indexOf('ffc0', 0, 'hex') + 5, hugeJpeg.indexOf('ffc0', 0, 'hex') + 9)
  for (const file of [hugePng, hugeJpeg]) expect(() => convertPicture(file)).toThrow('it is too large')
  expect(() => convertPicture(CORNER, 1000)).toThrow('it is too large')
  expect(() => convertPicture(Buffer.from('<svg onload="alert(1)"/>'))).toThrow('neither PNG nor JPEG')
})

it('DSK-5 converts or refuses every mutated picture', () => {
  const random = seededRandom(5)
  const outcomes = new Set<string | undefined>()
  const photograph = withOrientation(convertPicture(CORNER), 6)
  for (let round = 0; round < chooseCaseCount(45, 1500); round++) {
    const file = Buffer.from(round % 3 === 0 ? CORNER : photograph)
    const [high = 0, low = 0, value = 0] = random.bytes(3)
    file[(256 * high + low) % file.length] = value
    try {
      outcomes.add(inspectJpeg(convertPicture(file, 10_000)).width > 0 ? 'converted' : 'empty')
    } catch (error) {
      outcomes.add(errorCode(error))
    }
  }
  expect(outcomes).toEqual(new Set(['converted', 'project/picture']))
})
