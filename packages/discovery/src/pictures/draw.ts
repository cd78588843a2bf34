import { PNG } from 'pngjs'
import encodeQR from 'qr'

/** Width of the blank border, in modules (the squares of a QR code), as the QR standard requires. */
const BORDER = 4
/** Pixels per square of the QR code. At 200 dpi a small code prints about 6 cm wide. */
const SCALE = 12

/**
 * Renders a QR code as text for a terminal. Half-block characters fit two rows of the code into each line.
 * @param style `colours` forces black on white, whatever the terminal's theme
 */
export function renderQrText(link: string, style: 'colours' | 'plain'): string {
  const drawn = encodeQR(link, 'ascii', { border: BORDER }).trimEnd()
  return style === 'plain' ? drawn : drawn.replace(/^.*$/gm, (line) => `\u001b[97;40m${line}\u001b[0m`)
}

/** Renders a QR code as SVG. The link is also the SVG's title, so it can be read from the file without decoding the image. */
export function renderQrSvg(link: string): string {
  const rows = encodeQR(link, 'raw', { border: BORDER })
  const dark = rows.flatMap((row, y) => row.flatMap((isDark, x) => (isDark ? [`M${x} ${y}h1v1h-1z`] : [])))
  const size = rows.length
  const title = link.replaceAll('&', '&amp;').replaceAll('<', '&lt;')
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size} ${size}" shape-rendering="crispEdges"><title>${title}</title><path fill="#fff" d="M0 0h${size}v${size}H0z"/><path d="${dark.join('')}"/></svg>\n`
}

/** Renders a QR code as a black-on-white PNG. */
export function renderQrPng(link: string): Uint8Array {
  const rows = encodeQR(link, 'raw', { border: BORDER })
  const size = rows.length * SCALE
  const png = new PNG({ width: size, height: size })
  for (let at = 0; at < size * size; at++) {
    const isDark = rows[Math.floor(at / size / SCALE)]?.[Math.floor((at % size) / SCALE)]
    png.data.fill(isDark === true ? 0 : 255, 4 * at, 4 * at + 3)
    png.data[4 * at + 3] = 255
  }
  return new Uint8Array(PNG.sync.write(png, { colorType: 0 }))
}
