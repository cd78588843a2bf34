/** Converts untrusted pictures. Only their pixels survive: no metadata, no appended data, and no quirk of the encoding. */
import { AskeeError, errorCode } from '@askee/core'
import { decodePicture, type Pixels } from '@askee/discovery/pictures'
import jpeg from 'jpeg-js'
import { convertToSrgb } from './color.ts'
import { PROJECT_LIMITS } from './content.ts'

const QUALITY = 78
const ORIENTATION_TAG = 0x0112

/**
 * Re-encodes a PNG or JPEG file as an upright JPEG within the limits of a published picture.
 * @param maxPixels the largest image to decode. Default: the largest photographs
 * @throws AskeeError `project/picture`
 */
export function convertPicture(file: Uint8Array, maxPixels?: number): Uint8Array {
  const { pictureWidth, pictureHeight, pictureBytes } = PROJECT_LIMITS
  const source = decode(file, maxPixels)
  const orientation = readOrientation(source.exifBuffer)
  const [width, height] = orientation > 4 ? [source.height, source.width] : [source.width, source.height]
  let scale = Math.min(1, pictureWidth / width, pictureHeight / height)
  for (;;) {
    const small = shrink(source, scale)
    convertToSrgb(small.data, source)
    const { data } = jpeg.encode(orient(small, orientation), QUALITY)
    if (data.length <= pictureBytes) return new Uint8Array(data)
    scale *= 0.92 * Math.sqrt(pictureBytes / data.length)
  }
}

function decode(file: Uint8Array, maxPixels: number | undefined): Pixels {
  let problem = 'it is neither PNG nor JPEG'
  try {
    const pixels = decodePicture(file, maxPixels)
    if (pixels !== undefined && pixels.width * pixels.height > 0) return pixels
  } catch (error) {
    problem = errorCode(error) === 'invitation/too-large' ? 'it is too large' : 'it is damaged'
  }
  throw new AskeeError('project/picture', `This picture cannot be used: ${problem}.`)
}

/** Averages the source pixels under each new pixel. */
function shrink(source: Pixels, scale: number): Pixels {
  const [width, height] = [source.width, source.height].map((size) =>
    Math.max(1, Math.round(size * scale)),
  ) as [number, number]
  const sums = new Float64Array(width * height * 4)
  const add = (at: number, value: number): void => {
    sums[at] = (sums[at] as number) + value
  }
  for (let y = 0, from = 0; y < source.height; y++) {
    const row = Math.floor((y * height) / source.height) * width
    for (let x = 0; x < source.width; x++, from += 4) {
      const to = 4 * (row + Math.floor((x * width) / source.width))
      for (let c = 0; c < 3; c++) add(to + c, source.data[from + c] as number)
      add(to + 3, 1)
    }
  }
  // The encoder ignores the fourth channel, which holds the number of source pixels.
  const data = new Uint8Array(sums.length).map((_, at) => (sums[at] as number) / (sums[at | 3] as number))
  return { width, height, data }
}

/** Applies an EXIF orientation, from 1 to 8. Phones store upright photographs sideways. */
function orient(source: Pixels, orientation: number): Pixels {
  if (orientation === 1) return source
  const isTransposed = orientation > 4
  const [width, height] = isTransposed ? [source.height, source.width] : [source.width, source.height]
  const [flipsX, flipsY] = [[2, 3, 6, 7].includes(orientation), [3, 4, 7, 8].includes(orientation)]
  const data = new Uint8Array(source.data.length)
  for (let at = 0; at < width * height; at++) {
    const [column, row] = [at % width, Math.floor(at / width)]
    const [x, y] = [flipsX ? width - 1 - column : column, flipsY ? height - 1 - row : row]
    const from = 4 * (isTransposed ? x * source.width + y : y * source.width + x)
    data.set(source.data.subarray(from, from + 4), 4 * at)
  }
  return { width, height, data }
}

function readOrientation(exif: Uint8Array | undefined): number {
  if (exif === undefined) return 1
  try {
    const tiff = new DataView(exif.buffer, exif.byteOffset + 1, exif.byteLength - 1)
    const isLittleEndian = tiff.getUint8(0) === 0x49
    const directory = tiff.getUint32(4, isLittleEndian)
    for (let entry = 0; entry < tiff.getUint16(directory, isLittleEndian); entry++) {
      const at = directory + 2 + 12 * entry
      if (tiff.getUint16(at, isLittleEndian) !== ORIENTATION_TAG) continue
      const orientation = tiff.getUint16(at + 8, isLittleEndian)
      return orientation >= 1 && orientation <= 8 ? orientation : 1
    }
  } catch {
    // An offset points outside the segment. The pixels are still usable.
  }
  return 1
}
