import { isUtf8 } from 'node:buffer'
import { inflateSync } from 'node:zlib'
import { findAskeeCode, flattenPixels } from '@askee/core/pixels'
import { decodeText, detectEncoding } from '@askee/core/text'
import jpeg from 'jpeg-js'
import { PNG } from 'pngjs'
import decodeQR from 'qr/decode.js'
import { invitationError } from '../errors.ts'
import { findInvitationLink } from '../find-link.ts'
import { hasReadinessCode } from '../inbox/signal.ts'
import { MAX_LINK_LENGTH } from '../link.ts'

/** Maximum file size. Phone photographs reach about 20 MB. */
export const MAX_PICTURE_BYTES = 32 * 1024 * 1024
/** Maximum image size, as a defense against decompression bombs. */
const MAX_PIXELS = 64e6
/** Maximum number of scans (passes over the image) in a JPEG file. Photographs have about ten, and each is costly to decode. */
const MAX_SCANS = 100
const MAX_PROFILE_BYTES = 4 * 1024 * 1024
const PNG_END = Buffer.from('0000000049454e44ae426082', 'hex')
const JPEG_END = Buffer.of(0xff, 0xd9)
const PNG_SIGNATURE = '\u0089PNG\r\n\u001a\n'
const JPEG_SIGNATURE = '\u00ff\u00d8\u00ff'

/** An opaque image in RGBA. */
export interface Pixels {
  readonly width: number
  readonly height: number
  readonly data: Uint8Array
  /** The EXIF segment, from the last byte of its identifier. */
  readonly exifBuffer?: Uint8Array | undefined
  /** The ICC color profile. */
  readonly profile?: Buffer | undefined
  /** A PNG's gamma, or 0 if it states none. */
  readonly gamma?: number
}

/**
 * Returns the text of the QR code in a PNG or JPEG image, or the content of a text file.
 * @throws AskeeError `invitation/too-large`, `invitation/not-a-picture`, `invitation/no-code`
 */
export function readCopiedFile(bytes: Uint8Array): string {
  const pixels = decodePicture(bytes)
  if (pixels !== undefined) return codeIn(pixels)
  const text = decodeText(bytes)
  if (!text.includes('\0')) return text
  throw invitationError(
    'invitation/not-a-picture',
    'Askee reads only plain text, PNG and JPEG. Copy the code or link into a text file, or take a screenshot of its QR code.',
  )
}

/**
 * Returns the text of the QR code in a PNG or JPEG image, or the link in a text or SVG file.
 * @param text the result of `readCopiedFile`, if the caller has it
 * @throws AskeeError as `readCopiedFile`
 */
export function readLinkFromFile(bytes: Uint8Array, text = readCopiedFile(bytes)): string {
  const isPicture = [PNG_SIGNATURE, JPEG_SIGNATURE].some((signature) => magicOf(bytes).startsWith(signature))
  return isPicture ? text : linkIn(bytes, text)
}

/**
 * Decodes an untrusted PNG or JPEG file within limits. Returns undefined for any other format.
 * @throws AskeeError `invitation/too-large`, `invitation/not-a-picture`
 */
export function decodePicture(bytes: Uint8Array, maxPixels = MAX_PIXELS): Pixels | undefined {
  if (bytes.byteLength > MAX_PICTURE_BYTES) throw tooLarge('too many bytes')
  if (magicOf(bytes).startsWith(PNG_SIGNATURE)) return pngPixels(bytes, maxPixels)
  return magicOf(bytes).startsWith(JPEG_SIGNATURE) ? jpegPixels(bytes, maxPixels) : undefined
}

function magicOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.subarray(0, 16)).toString('latin1')
}

function codeIn(pixels: Pixels): string {
  const text = findAskeeCode(pixels, (pointsOnDetect) =>
    decodeQR(pixels, { effort: Number.POSITIVE_INFINITY, timeLimit: 10_000, pointsOnDetect }),
  )
  if (text !== undefined) return text
  throw invitationError(
    'invitation/no-code',
    'This picture has no readable code. Take it again, closer and straight, or give the code or link as text.',
  )
}

function pngPixels(bytes: Uint8Array, maxPixels: number): Pixels {
  // Check the dimensions in the header before the decoder allocates memory for them.
  if (bytes.byteLength < 33) throw broken()
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  const [width, height] = [view.getUint32(16), view.getUint32(20)]
  if (width * height > maxPixels) throw tooLarge(`${width} × ${height} pixels`)
  try {
    const { png, ...metadata } = scanPng(bytes)
    const pixels = PNG.sync.read(png)
    flattenPixels(pixels.data)
    return { ...pixels, ...metadata }
  } catch (cause) {
    throw broken(cause)
  }
}

/**
 * Returns a PNG's metadata, and the file with exactly one end marker, because pngjs refuses any other ending. Rejects the decompression bombs that pngjs would
 * miss: a second header, or oversized interlaced data.
 */
function scanPng(bytes: Uint8Array): Pick<Pixels, 'exifBuffer' | 'profile'> & { png: Buffer } {
  const png = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const pixels: Uint8Array[] = []
  let [exifBuffer, packed]: (Buffer | undefined)[] = []
  let at = 8
  for (let next = 0; at + 12 <= png.length; at = next) {
    next = at + 12 + png.readUInt32BE(at)
    const type = png.toString('latin1', at + 4, at + 8)
    if (type === 'IEND') break
    if (type === 'IHDR' && at > 8) throw new Error('two headers')
    if (type === 'IDAT') pixels.push(png.subarray(at + 8, next - 4))
    if (type === 'eXIf') exifBuffer = png.subarray(at + 7, next - 4)
    if (type === 'iCCP') packed = png.subarray(png.indexOf(0, at + 8) + 2, next - 4)
  }
  const [width, height, isInterlaced] = [png.readUInt32BE(16), png.readUInt32BE(20), png[28] !== 0]
  // At most eight bytes per pixel, plus one filter byte for each row of the seven interlace passes.
  if (isInterlaced) inflateSync(Buffer.concat(pixels), { maxOutputLength: (8 * width + 4) * height + 16 })
  return { png: Buffer.concat([png.subarray(0, at), PNG_END]), exifBuffer, profile: inflateProfile(packed) }
}

function inflateProfile(packed: Buffer | undefined): Buffer | undefined {
  try {
    return packed && inflateSync(packed, { maxOutputLength: MAX_PROFILE_BYTES })
  } catch {
    // Viewers ignore a damaged profile.
    return undefined
  }
}

function jpegPixels(bytes: Uint8Array, maxPixels: number): Pixels {
  const file = Buffer.concat([bytes, JPEG_END])
  const { scans, profile, isRgb } = scanJpeg(file)
  if (scans > MAX_SCANS) throw broken()
  try {
    const pixels = jpeg.decode(file, {
      useTArray: true,
      ...(isRgb && { colorTransform: false }),
      maxResolutionInMP: maxPixels / 1e6,
      maxMemoryUsageInMB: Math.min(1024, Math.ceil(maxPixels / 20_000)),
    })
    return { ...pixels, profile }
  } catch (cause) {
    if (/maxResolutionInMP|maxMemoryUsageInMB/.test(String(cause))) throw tooLarge('too many pixels', cause)
    throw broken(cause)
  }
}

/** Counts a JPEG's scans and finds its color coding. It stops at the end marker, because phones append whole videos after it. */
function scanJpeg(jpeg: Buffer): { scans: number; profile: Buffer | undefined; isRgb: boolean } {
  let [scans, isRgb] = [0, false]
  let profile: Buffer | undefined
  for (let at = 2; at + 3 < jpeg.length;) {
    const [first = 0, marker = 0, high = 0, low = 0] = jpeg.subarray(at, at + 4)
    const isMarker = first === 0xff && marker !== 0 && marker !== 0xff && (marker < 0xd0 || marker > 0xd7)
    if (isMarker && marker === 0xd9) break
    if (isMarker && marker === 0xda) scans++
    // Only the first segment of a profile is read. Matrix profiles fit into it.
    if (isMarker && marker === 0xe2 && jpeg.toString('latin1', at + 4, at + 15) === 'ICC_PROFILE')
      profile ??= jpeg.subarray(at + 18, at + 2 + high * 256 + low)
    if (isMarker && marker === 0xee) isRgb = jpeg[at + 15] === 0
    at += isMarker ? 2 + high * 256 + low : 1
  }
  return { scans, profile, isRgb }
}

/** Extracts the link from a text file. */
function linkIn(bytes: Uint8Array, text: string): string {
  const link = findInvitationLink(text)
  if (link !== undefined) return link
  if (hasReadinessCode(text))
    return text.slice(Math.max(0, text.search(/askee:\/\/ready/i))).slice(0, MAX_LINK_LENGTH)
  const isBinary = detectEncoding(bytes) === 'utf-8' ? !isUtf8(bytes) : text.includes('\ufffd')
  const problem = isBinary
    ? 'This file is not a picture that Askee can read. Save the code as PNG or JPEG, or take a screenshot of it.'
    : 'This file is text, and there is no invitation in it. Choose the picture of the code, or paste the link that begins with askee://join/.'
  throw invitationError('invitation/not-a-picture', problem)
}

function tooLarge(what: string, cause?: unknown): Error {
  return invitationError(
    'invitation/too-large',
    `This picture is too large to read (${what}; at most ${MAX_PICTURE_BYTES / 1024 / 1024} MB and ${MAX_PIXELS / 1e6} megapixels). Crop it to the code.`,
    cause,
  )
}

function broken(cause?: unknown): Error {
  return invitationError(
    'invitation/not-a-picture',
    'This picture is damaged: a part of the file is missing or was changed. Copy it again, or take a screenshot of the code.',
    cause,
  )
}
