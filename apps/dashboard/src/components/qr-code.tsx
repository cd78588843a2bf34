import type { JSX } from 'preact'
import encodeQR from 'qr'

/** The width of the blank margin around a QR code, counted in the code's squares ("modules" in ISO/IEC 18004). */
const QUIET = 4

export function QrCode({ text, label }: { text: string; label: string }): JSX.Element {
  const { size, path } = traceCode(text)
  return (
    <svg
      class="code"
      viewBox={`0 0 ${size} ${size}`}
      shape-rendering="crispEdges"
      role="img"
      aria-label={label}
    >
      <path d={path} />
    </svg>
  )
}

/** Draws a QR code at most `maxPixels` wide. Each square has a whole number of pixels, so that it stays sharp. */
export function drawCode(text: string, maxPixels: number): HTMLCanvasElement {
  const { size, path } = traceCode(text)
  const scale = Math.floor(maxPixels / size)
  const canvas = Object.assign(document.createElement('canvas'), {
    width: size * scale,
    height: size * scale,
  })
  const context = canvas.getContext('2d') as CanvasRenderingContext2D
  context.scale(scale, scale)
  context.fillStyle = '#fff'
  context.fillRect(0, 0, size, size)
  context.fillStyle = '#000'
  context.fill(new Path2D(path))
  return canvas
}

function traceCode(text: string): { size: number; path: string } {
  const rows = encodeQR(text, 'raw', { border: QUIET })
  const squares = rows.flatMap((row, y) => row.map((isDark, x) => (isDark ? `M${x} ${y}h1v1h-1z` : '')))
  return { size: rows.length, path: squares.join('') }
}
