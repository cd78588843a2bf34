import { crc32, deflateSync } from 'node:zlib'
import { errorCode } from '@askee/core'
import { chooseCaseCount, seededRandom } from '@askee/core/testing'
import jpeg from 'jpeg-js'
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

/** Returns the color of the published picture near its top left corner. */
function publishedColor(file: Uint8Array): number[] {
  const { width, data } = jpeg.decode(convertPicture(file))
  return [...data.subarray(4 * (8 * width + 8)).subarray(0, 3)]
}

function near(...color: number[]): unknown[] {
  return color.map((value) => expect.closeTo(value, -1))
}

function withChunk(png: Buffer, type: string, data: Buffer): Buffer {
  const chunk = Buffer.concat([Buffer.alloc(4), Buffer.from(type), data, Buffer.alloc(4)])
  chunk.writeUInt32BE(data.length)
  chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4)
  return Buffer.concat([png.subarray(0, 33), chunk, png.subarray(33)])
}

function withSegment(file: Uint8Array, marker: number, data: Buffer): Buffer {
  const header = Buffer.of(0xff, marker, (data.length + 2) >> 8, (data.length + 2) & 0xff)
  return Buffer.concat([file.subarray(0, 2), header, data, file.subarray(2)])
}

/** A minimal ICC profile with the primaries and the tone curve of Display P3. */
function displayP3(): Buffer {
  const fixed = (start: string, ...values: number[]) =>
    Buffer.concat([
      Buffer.from(start),
      Buffer.from(Int32Array.from(values, (v) => v * 65_536).buffer).swap32(),
    ])
  const curve = fixed('para\0\0\0\0\0\x03\0\0', 2.4, 0.9479, 0.0521, 0.0774, 0.0405)
  const tags = Object.entries({
    rXYZ: fixed('XYZ \0\0\0\0', 0.5151, 0.2412, -0.0011),
    gXYZ: fixed('XYZ \0\0\0\0', 0.292, 0.6922, 0.0419),
    bXYZ: fixed('XYZ \0\0\0\0', 0.1571, 0.0666, 0.7841),
    rTRC: curve,
    gTRC: curve,
    bTRC: curve,
  })
  const profile = Buffer.alloc(512)
  for (const [i, [name, data]] of tags.entries()) {
    profile.write(name, 132 + 12 * i)
    profile.writeUInt32BE(256 + 32 * i, 136 + 12 * i)
    profile.set(data, 256 + 32 * i)
  }
  return profile
}

it.each([
  ['white', [255, 255, 255, 255], 64],
  ['pale and translucent', [240, 240, 220, 160], 64],
  ['blue', [0, 60, 200, 255], 255],
] as const)('DSK-5 puts a %s logo on a background that shows it', (_, color, background) => {
  const logo = createPng(64, 32, (x) => (x > 32 && x < 56 ? color : [0, 0, 0, 0]))
  expect(publishedColor(logo)).toEqual(near(background, background, background))
})

it('DSK-5 applies the color profile of a PNG or JPEG, and ignores a damaged one', () => {
  // Display P3 stores the pure red of sRGB as this color.
  const red = createPng(16, 16, () => [234, 51, 35, 255])
  const inPng = (packed: Buffer) => withChunk(red, 'iCCP', Buffer.concat([Buffer.from('P3\0\0'), packed]))
  const segment = Buffer.concat([Buffer.from('ICC_PROFILE\0\x01\x01'), displayP3()])
  expect(publishedColor(inPng(deflateSync(displayP3())))).toEqual([
    ...near(255),
    expect.closeTo(0, -1.5),
    expect.closeTo(0, -1.5),
  ])
  expect(publishedColor(withSegment(convertPicture(red), 0xe2, segment))[1]).toBeLessThan(20)
  for (const damaged of [Buffer.from('not deflated'), deflateSync(displayP3().subarray(0, 300))])
    expect(publishedColor(inPng(damaged))).toEqual(near(234, 51, 35))
})

it('DSK-5 applies the gamma and the orientation of a PNG', () => {
  const gray = createPng(32, 16, () => [55, 55, 55, 255])
  expect(publishedColor(withChunk(gray, 'gAMA', Buffer.from('000186a0', 'hex')))).toEqual(near(128, 128, 128))
  const sideways = Buffer.from('4d4d002a00000008000101120003000000010006000000000000', 'hex')
  expect(inspectJpeg(convertPicture(withChunk(gray, 'eXIf', sideways))).width).toBe(16)
})

it('DSK-5 reads a JPEG that stores red, green and blue directly', () => {
  // The luma and the two chroma values of this gray are 200, 128 and 128.
  const gray = convertPicture(createPng(16, 16, () => [200, 200, 200, 255]))
  const adobe = Buffer.from('Adobe\0\x64\0\0\0\0\0')
  expect(publishedColor(withSegment(gray, 0xee, adobe))).toEqual(near(200, 128, 128))
})

it('DSK-5 reads a picture without its end marker, but not one that lacks pixels', () => {
  const photograph = convertPicture(createNoisyPng(64, 64))
  expect(convertPicture(CORNER.subarray(0, -12))).toEqual(convertPicture(CORNER))
  expect(convertPicture(photograph.subarray(0, -2))).toEqual(convertPicture(photograph))
  for (const file of [CORNER.subarray(0, -30), photograph.subarray(0, -500)])
    expect(() => convertPicture(file)).toThrow('it is damaged')
})
