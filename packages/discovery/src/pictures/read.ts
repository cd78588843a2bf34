import { inflateSync } from 'node:zlib'
import { decodeTextFile } from '@askee/keys'
import jpeg from 'jpeg-js'
import { PNG } from 'pngjs'
import decodeQR from 'qr/decode.js'
import { invitationError } from '../errors.ts'
import { findInvitationLink } from '../find-link.ts'

/** Maximum file size. Phone photographs reach about 20 MB. */
export const MAX_PICTURE_BYTES = 32 * 1024 * 1024
/** Maximum image size, as a defense against decompression bombs. */
const MAX_PIXELS = 64e6
/** Maximum number of scans (passes over the image) in a JPEG file. Photographs have about ten, and each is costly to decode. */
const MAX_SCANS = 100
const PNG_SIGNATURE = '\u0089PNG\r\n\u001a\n'
/** Matches a volunteer's readiness code, which may be wrapped and quoted, up to the end of its paragraph. */
const READINESS_CODE = /askee:\/\/ready\/[\w/]+(?:\r?\n[> ]*\w+){0,100}/i

/** An image in RGBA. */
export interface Pixels {
  readonly width: number
  readonly height: number
  readonly data: Uint8Array
  /** A JPEG's EXIF segment, from the last byte of its identifier. */
  readonly exifBuffer?: Uint8Array
}

/** Common unsupported formats, by their magic bytes. */
const UNSUPPORTED_FORMATS: readonly [beginning: RegExp, name: string][] = [
  [/^GIF8/, 'a GIF'],
  [/^RIFF.{4}WEBP/s, 'a WebP picture'],
  [/^.{4}ftyp(heic|heix|mif1|msf1|hevc)/s, 'an HEIC photograph'],
  [/^.{4}ftypavif/s, 'an AVIF picture'],
  [/^BM/, 'a BMP picture'],
  [/^(II\*\0|MM\0\*)/, 'a TIFF picture'],
  [/^%PDF/, 'a PDF document'],
]

/**
 * Returns the text of the QR code in a PNG or JPEG image, or the link in a text or SVG file.
 * @throws AskeeError `invitation/too-large`, `invitation/not-a-picture`, `invitation/no-code`
 */
export function readLinkFromFile(bytes: Uint8Array): string {
  const pixels = decodePicture(bytes)
  if (pixels !== undefined) return codeIn(pixels)
  const other = UNSUPPORTED_FORMATS.find(([beginning]) => beginning.test(magicOf(bytes)))
  if (other !== undefined) {
    throw invitationError(
      'invitation/not-a-picture',
      `This file is ${other[1]}, which Askee cannot read. Save it as PNG or JPEG, or take a screenshot of the code.`,
    )
  }
  return linkIn(bytes)
}

/**
 * Decodes an untrusted PNG or JPEG file within limits. Returns undefined for any other format.
 * @throws AskeeError `invitation/too-large`, `invitation/not-a-picture`
 */
export function decodePicture(bytes: Uint8Array, maxPixels = MAX_PIXELS): Pixels | undefined {
  if (bytes.byteLength > MAX_PICTURE_BYTES) throw tooLarge(`${Math.ceil(bytes.byteLength / 1e6)} MB`)
  if (magicOf(bytes).startsWith(PNG_SIGNATURE)) return pngPixels(bytes, maxPixels)
  return magicOf(bytes).startsWith('\u00ff\u00d8\u00ff') ? jpegPixels(bytes, maxPixels) : undefined
}

function magicOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.subarray(0, 16)).toString('latin1')
}

function codeIn(pixels: Pixels): string {
  try {
    return decodeQR(pixels, { effort: Number.POSITIVE_INFINITY, timeLimit: 10_000 })
  } catch (cause) {
    throw invitationError(
      'invitation/no-code',
      'This picture has no readable code. Take it again, closer and straight, or ask for the invitation as a link.',
      cause,
    )
  }
}

function pngPixels(bytes: Uint8Array, maxPixels: number): Pixels {
  // Check the dimensions in the header before the decoder allocates memory for them.
  if (bytes.byteLength < 33) throw broken()
  const view = new DataView(bytes.buffer, bytes.byteOffset)
  const [width, height] = [view.getUint32(16), view.getUint32(20)]
  if (width * height > maxPixels) throw tooLarge(`${width} × ${height} pixels`)
  try {
    return PNG.sync.read(trimBoundedPng(bytes))
  } catch (cause) {
    throw broken(cause)
  }
}

/**
 * Returns a PNG up to its end marker, because pngjs refuses appended data. Rejects the decompression bombs that pngjs would
 * miss: a second header, or oversized interlaced data.
 */
function trimBoundedPng(bytes: Uint8Array): Buffer {
  let png = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  const pixels: Uint8Array[] = []
  for (let at = 8, next = 0; at + 12 <= png.length; at = next) {
    next = at + 12 + png.readUInt32BE(at)
    const type = png.toString('latin1', at + 4, at + 8)
    if (type === 'IHDR' && at > 8) throw new Error('two headers')
    if (type === 'IDAT') pixels.push(png.subarray(at + 8, next - 4))
    if (type === 'IEND') png = png.subarray(0, next)
  }
  const [width, height, isInterlaced] = [png.readUInt32BE(16), png.readUInt32BE(20), png[28] !== 0]
  // At most eight bytes per pixel, plus one filter byte for each row of the seven interlace passes.
  if (isInterlaced) inflateSync(Buffer.concat(pixels), { maxOutputLength: (8 * width + 4) * height + 16 })
  return png
}

function jpegPixels(bytes: Uint8Array, maxPixels: number): Pixels {
  if (scansOf(bytes) > MAX_SCANS) throw broken()
  try {
    return jpeg.decode(bytes, {
      useTArray: true,
      maxResolutionInMP: maxPixels / 1e6,
      maxMemoryUsageInMB: Math.min(1024, Math.ceil(maxPixels / 20_000)),
    })
  } catch (cause) {
    if (/maxResolutionInMP|maxMemoryUsageInMB/.test(String(cause))) throw tooLarge('too many pixels', cause)
    throw broken(cause)
  }
}

/** Counts a JPEG's scans. It stops at the end-of-image marker, because phones append whole videos after it. */
function scansOf(jpeg: Uint8Array): number {
  let scans = 0
  for (let at = 2; at + 3 < jpeg.length; ) {
    const [first = 0, marker = 0, high = 0, low = 0] = jpeg.subarray(at, at + 4)
    const isMarker = first === 0xff && marker !== 0 && marker !== 0xff && (marker < 0xd0 || marker > 0xd7)
    if (isMarker && marker === 0xd9) break
    if (isMarker && marker === 0xda) scans++
    at += isMarker ? 2 + high * 256 + low : 1
  }
  return scans
}

/** Extracts the link from a text file. */
function linkIn(bytes: Uint8Array): string {
  const text = decodeTextFile(bytes)
  const link = findInvitationLink(text) ?? READINESS_CODE.exec(text)?.[0]
  if (link !== undefined) return link
  const problem = text.includes('\ufffd')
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
