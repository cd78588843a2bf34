import { seededRandom } from '@askee/core/testing'
import jpeg from 'jpeg-js'
import { PNG } from 'pngjs'

type Color = readonly [red: number, green: number, blue: number, alpha: number]

export function createPng(width: number, height: number, colorAt: (x: number, y: number) => Color): Buffer {
  const png = new PNG({ width, height })
  for (let at = 0; at < width * height; at++)
    png.data.set(colorAt(at % width, Math.floor(at / width)), 4 * at)
  return PNG.sync.write(png)
}

/** Noise, which JPEG compresses worst. */
export function createNoisyPng(width: number, height: number, seed = 1): Buffer {
  const png = new PNG({ width, height })
  png.data.set(
    seededRandom(seed)
      .bytes(png.data.length)
      .map((byte, at) => (at % 4 === 3 ? 255 : byte)),
  )
  return PNG.sync.write(png, { deflateLevel: 0, filterType: 0 })
}

export function inspectJpeg(file: Uint8Array) {
  const { width, height, data } = jpeg.decode(file)
  const isBright = (x: number, y: number): boolean => Number(data[4 * (y * width + x)]) > 127
  return { width, height, isBright }
}
