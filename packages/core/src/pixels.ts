const WHITE = 255
const DARK_GRAY = 64
/** A pixel that is more transparent than this belongs to the background or to a shadow. */
const MIN_VISIBLE_ALPHA = 32
const MIN_LIGHT = 215
const MAX_DARK = 96

/** Makes RGBA pixels opaque, in place. The background is white, unless the outline of the picture would vanish on it. */
export function flattenPixels(data: Uint8Array | Uint8ClampedArray): void {
  const background = hasLightOutline(data) ? DARK_GRAY : WHITE
  for (let at = 0; at < data.length; at += 4) {
    const alpha = (data[at + 3] as number) / 255
    if (alpha === 1) continue
    for (let channel = at; channel < at + 3; channel++)
      data[channel] = Math.round(background + alpha * ((data[channel] as number) - background))
    data[at + 3] = 255
  }
}

function hasLightOutline(data: Uint8Array | Uint8ClampedArray): boolean {
  let [outline, light, dark] = [0, 0, 0]
  for (let at = 4; at < data.length; at += 4) {
    if ((data[at - 1] as number) >= MIN_VISIBLE_ALPHA || (data[at + 3] as number) < MIN_VISIBLE_ALPHA)
      continue
    const color = data.subarray(at, at + 3)
    outline++
    if (Math.min(...color) >= MIN_LIGHT) light++
    else if (Math.max(...color) <= MAX_DARK) dark++
  }
  return light > Math.max(dark, outline / 4)
}

/** How many QR codes of one image are decoded at most. */
const MAX_CODES = 8

interface Box {
  readonly x: number
  readonly y: number
  readonly width: number
  readonly height: number
}

/**
 * Returns the text of an Askee code in an RGBA image, or else that of its first QR code. The decoder stops at the first code,
 * so each foreign one is painted over, in place.
 * @param decode decodes one code of the image and reports its position, or throws
 */
export function findAskeeCode(
  { width, height, data }: { width: number; height: number; data: Uint8Array | Uint8ClampedArray },
  decode: (onDetect: (found: { boundingBox: Box }) => void) => string,
): string | undefined {
  const clamp = (value: number, max: number): number => Math.min(max, Math.max(0, Math.round(value)))
  let first: string | undefined
  for (let count = 0; count < MAX_CODES; count++) {
    let box: Box = { x: 0, y: 0, width, height }
    try {
      const text = decode((found) => {
        box = found.boundingBox
      })
      if (/^askee:|#askee/i.test(text)) return text
      first ??= text
    } catch {
      break
    }
    const [left, right] = [clamp(box.x, width), clamp(box.x + box.width, width)]
    for (let y = clamp(box.y, height); y < clamp(box.y + box.height, height); y++)
      data.fill(WHITE, 4 * (y * width + left), 4 * (y * width + right))
  }
  return first
}
