import { AskeeError } from '@askee/core'
import { findPrefixed, searchCopiedText } from '@askee/core/copied-text'
import { decodeText, listPairingCodes } from '@askee/core/text'

/** Maximum size of an image file, the same as in `askee join`. */
const MAX_PICTURE_BYTES = 32 * 1024 * 1024
/** Maximum size of a decoded image. Even a small file can decode to a huge image, at four bytes per pixel. */
const MAX_PIXELS = 64_000_000
/** The side lengths in pixels to which a photo is scaled down for scanning, in the order in which they are tried. */
const MAX_SIDES = [1600, 800, 2800]
/** How hard the QR decoder tries, and its time limit in milliseconds. */
const EFFORT = { effort: 8, timeLimit: 1500 }

/** How much of an SVG or text file is searched. */
const MAX_TEXT_BYTES = 1024 * 1024

function hasInvitation(text: string): boolean {
  const links = searchCopiedText(text, (reading) => findPrefixed(reading, 'askee:', 0))
  return links.length > 0 || listPairingCodes(text).length > 0
}

/**
 * Returns the text of the QR code in an image, or the content of a text file.
 * @param isWanted whether a text file has what the caller reads. Default: a link or a pairing code
 * @throws AskeeError `picture/too-large`, `picture/format`, `picture/not-a-picture`, `picture/no-code`
 */
export async function readCodeFile(file: Blob, isWanted = hasInvitation): Promise<string> {
  await assertPictureSize(file)
  const picture = await createImageBitmap(file).catch(async (cause: unknown) => {
    const bytes = new Uint8Array(await file.slice(0, MAX_TEXT_BYTES).arrayBuffer())
    const text = decodeText(bytes)
    if (text.includes('\0')) throw new AskeeError('picture/format', 'it is not text', {}, { cause })
    if (isWanted(text)) return text
    throw new AskeeError('picture/not-a-picture', 'the browser cannot read it', {}, { cause })
  })
  if (typeof picture === 'string') return picture
  try {
    const { decodeQrFrame } = await import('./qr-decoder.ts')
    const longest = Math.max(picture.width, picture.height)
    for (const side of MAX_SIDES) {
      const scale = Math.min(1, side / longest)
      const text = decodeQrFrame(picture, picture.width * scale, picture.height * scale, EFFORT)
      if (text !== undefined) return text
    }
    throw new AskeeError('picture/no-code', 'no code was found')
  } finally {
    picture.close()
  }
}

/** @throws AskeeError `picture/too-large` if decoding the file could exhaust the memory */
export async function assertPictureSize(file: Blob): Promise<void> {
  if (file.size > MAX_PICTURE_BYTES) throw new AskeeError('picture/too-large', `${file.size} bytes`)
  const pixels = await pixelsOf(file)
  if (pixels > MAX_PIXELS) throw new AskeeError('picture/too-large', `${pixels} pixels`)
}

/** The pixel count, read from the header without decoding the image. Zero if the file is not an image. */
async function pixelsOf(file: Blob): Promise<number> {
  const image = new Image()
  image.src = URL.createObjectURL(file)
  await new Promise((resolve) => {
    image.onload = resolve
    image.onerror = resolve
  })
  URL.revokeObjectURL(image.src)
  return image.naturalWidth * image.naturalHeight
}
