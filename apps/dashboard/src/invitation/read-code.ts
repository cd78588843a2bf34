import { AskeeError } from '@askee/core'
import { decodeQR } from 'qr/decode.js'

/** As the command line takes them. */
const MAX_PICTURE_BYTES = 32 * 1024 * 1024
/** As there. A small file can stand for a huge picture, which takes four bytes a pixel. */
const MAX_PIXELS = 64_000_000
/** Larger pictures are made smaller first: their codes are found all the same, and a phone's photograph has fifty million pixels. */
const MAX_SIDES = [1600, 800, 2800]
/** Tries of one picture may take this long together. */
const EFFORT = { effort: 8, timeLimit: 1500 }

/** Pictures for print and files of text hold the link itself, and are small. */
const MAX_TEXT_BYTES = 1024 * 1024

/** A link is ASCII, so dropping the zero bytes decodes it from UTF-16 too. */
async function textOf(file: Blob): Promise<string> {
  return (await file.text()).replaceAll('\0', '')
}

/**
 * The text of the code in a picture, or the content of a text file with a link.
 * @throws AskeeError `too-large`, `not-a-picture`, `no-code`, after `picture/`
 */
export async function readPicture(file: Blob): Promise<string> {
  if (file.size > MAX_PICTURE_BYTES) throw new AskeeError('picture/too-large', `${file.size} bytes`)
  const pixels = await pixelsOf(file)
  if (pixels > MAX_PIXELS) throw new AskeeError('picture/too-large', `${pixels} pixels`)
  const picture = await createImageBitmap(file).catch(async (cause: unknown) => {
    const text = file.size > MAX_TEXT_BYTES ? '' : await textOf(file)
    if (/askee:/i.test(text)) return text
    throw new AskeeError('picture/not-a-picture', 'the browser cannot read it', {}, { cause })
  })
  if (typeof picture === 'string') return picture
  try {
    const longest = Math.max(picture.width, picture.height)
    for (const side of MAX_SIDES) {
      const scale = Math.min(1, side / longest)
      const text = readFrame(picture, picture.width * scale, picture.height * scale, EFFORT)
      if (text !== undefined) return text
    }
    throw new AskeeError('picture/no-code', 'no code was found')
  } finally {
    picture.close()
  }
}

/** By the head of the file: a browser unpacks no picture before it is drawn. Zero for what is none. */
async function pixelsOf(file: Blob): Promise<number> {
  const image = new Image()
  image.src = URL.createObjectURL(file)
  try {
    await new Promise((resolve, reject) => {
      image.onload = resolve
      image.onerror = reject
    })
    return image.naturalWidth * image.naturalHeight
  } catch {
    return 0
  } finally {
    URL.revokeObjectURL(image.src)
  }
}

const canvas = document.createElement('canvas')

/** The text of the code in one picture of the camera, or undefined. */
export function readFrame(
  frame: CanvasImageSource,
  width: number,
  height: number,
  effort: { effort?: number; timeLimit?: number } = {},
): string | undefined {
  canvas.width = Math.max(1, Math.round(width))
  canvas.height = Math.max(1, Math.round(height))
  const context = canvas.getContext('2d', { willReadFrequently: true })
  if (context === null) return undefined
  // Where a picture is transparent it means paper.
  context.fillStyle = '#fff'
  context.fillRect(0, 0, canvas.width, canvas.height)
  context.drawImage(frame, 0, 0, canvas.width, canvas.height)
  const { data } = context.getImageData(0, 0, canvas.width, canvas.height)
  try {
    return decodeQR({ width: canvas.width, height: canvas.height, data }, { format: 'RGBA', ...effort })
  } catch {
    return undefined
  }
}
