import { closeSync, openSync, writeSync } from 'node:fs'
import encodeQR from 'qr'

const WIDTH = 640
const HEIGHT = 480
const FRAMES = 20
/** Width of the quiet zone around the QR code, counted in the code's squares. */
const BORDER = 4
const GREY = 128

export interface QrVideoOptions {
  /** Side length of one square of the QR code, in pixels. */
  readonly module: number
  readonly degrees: number
  /** Maximum noise per pixel, out of 255. */
  readonly noise: number
}

/**
 * Writes a video of a printed QR code: first an empty desk, then the code, tilted, rotated and poorly lit. The format
 * is uncompressed YUV4MPEG2, which Chromium's fake camera plays.
 */
export function writeQrCodeVideo(path: string, text: string, shot: QrVideoOptions): void {
  const modules = encodeQR(text, 'raw', { border: BORDER })
  const file = openSync(path, 'w')
  writeSync(file, `YUV4MPEG2 W${WIDTH} H${HEIGHT} F10:1 Ip A1:1 C420jpeg\n`)
  const paper = lumaOf(modules, shot)
  const colour = new Uint8Array((WIDTH * HEIGHT) / 2).fill(GREY)
  for (let frame = 0; frame < FRAMES; frame++) {
    writeSync(file, 'FRAME\n')
    writeSync(
      file,
      frame < 5 ? new Uint8Array(WIDTH * HEIGHT).fill(GREY) : withNoise(paper, shot.noise, frame),
    )
    writeSync(file, colour)
  }
  closeSync(file)
}

/** Adds different noise to each frame. */
function withNoise(paper: Float64Array, deviation: number, frame: number): Uint8ClampedArray {
  const luma = new Uint8ClampedArray(paper.length)
  let seed = frame + 1
  for (let i = 0; i < luma.length; i++) {
    seed = (Math.imul(seed, 1_103_515_245) + 12_345) & 0x7fff_ffff
    luma[i] = (paper[i] as number) + ((seed / 0x8000_0000) * 2 - 1) * deviation
  }
  return luma
}

function lumaOf(modules: readonly (readonly boolean[])[], shot: QrVideoOptions): Float64Array {
  const luma = new Float64Array(WIDTH * HEIGHT)
  const angle = (shot.degrees * Math.PI) / 180
  const [cos, sin] = [Math.cos(angle), Math.sin(angle)]
  const half = modules.length / 2
  const shade = (x: number, y: number): number => {
    // Perspective: a sheet that leans back is narrower at the top.
    const lean = 1 + (y - HEIGHT / 2) / 2400
    const [dx, dy] = [(x - WIDTH / 2) / lean, (y - HEIGHT / 2) / lean]
    const column = Math.floor((dx * cos + dy * sin) / shot.module + half)
    const row = Math.floor((dy * cos - dx * sin) / shot.module + half)
    const isDark = modules[row]?.[column]
    return isDark === undefined ? GREY : isDark ? 50 : 200
  }
  for (let y = 0; y < HEIGHT; y++) {
    for (let x = 0; x < WIDTH; x++) {
      // A camera pixel averages the whole area that it covers.
      luma[y * WIDTH + x] =
        (shade(x, y) + shade(x + 0.5, y) + shade(x, y + 0.5) + shade(x + 0.5, y + 0.5)) / 4
    }
  }
  return luma
}
