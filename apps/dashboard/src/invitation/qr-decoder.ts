/** The QR decoder is large and rarely needed, so import this module dynamically. */
import { findAskeeCode, flattenPixels } from '@askee/core/pixels'
import { decodeQR } from 'qr/decode.js'

const canvas = document.createElement('canvas')

/** Decodes the QR code in one image or camera frame; undefined if there is none. */
export function decodeQrFrame(
  frame: CanvasImageSource,
  width: number,
  height: number,
  effort: { effort?: number; timeLimit?: number } = {},
): string | undefined {
  canvas.width = Math.max(1, Math.round(width))
  canvas.height = Math.max(1, Math.round(height))
  const context = canvas.getContext('2d', { willReadFrequently: true })
  if (context === null) return undefined
  context.drawImage(frame, 0, 0, canvas.width, canvas.height)
  const { data } = context.getImageData(0, 0, canvas.width, canvas.height)
  flattenPixels(data)
  const image = { width: canvas.width, height: canvas.height, data }
  return findAskeeCode(image, (pointsOnDetect) =>
    decodeQR(image, { format: 'RGBA', ...effort, pointsOnDetect }),
  )
}
