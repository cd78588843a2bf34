import { readFileSync } from 'node:fs'
import { crc32, deflateSync } from 'node:zlib'
import { concat, utf8 } from '@askee/core'
import jpeg from 'jpeg-js'
import { PNG } from 'pngjs'
import { describe, expect, it } from 'vitest'
import { buildShortLink } from '../src/link.ts'
import {
  MAX_PICTURE_BYTES,
  readLinkFromFile,
  renderQrPng,
  renderQrSvg,
  renderQrText,
} from '../src/pictures/index.ts'
import { captureError } from './support.ts'

const PEER = '/ip4/192.0.2.1/tcp/41234/p2p/12D3KooWDpJ7As7BWAwRMfu1VU2WCqNjvq387JEYKDBj4kx6nXTN'
const LINK = buildShortLink(new Uint8Array(32).fill(7), PEER) as string

/** Simulates a phone photograph: the code is scaled down, slightly rotated and noisy, on a gray background. */
function photograph(link: string): Uint8Array {
  const code = PNG.sync.read(Buffer.from(renderQrPng(link)))
  const [width, height] = [1200, 900]
  const data = new Uint8Array(width * height * 4)
  const [sin, cos] = [Math.sin(0.1), Math.cos(0.1)]
  let noise = 1
  for (let at = 0; at < width * height; at++) {
    const [x, y] = [(at % width) - 600, Math.floor(at / width) - 450]
    const [u, v] = [
      Math.round(x * cos + y * sin) + code.width / 2,
      Math.round(y * cos - x * sin) + code.height / 2,
    ]
    const isCode = u >= 0 && v >= 0 && u < code.width && v < code.height
    noise = (noise * 48_271) % 2_147_483_647
    const grey = (isCode ? (code.data[4 * (v * code.width + u)] as number) * 0.7 + 30 : 120) + (noise % 30)
    data.set([grey, grey, grey, 255], 4 * at)
  }
  return new Uint8Array(jpeg.encode({ width, height, data }, 70).data)
}

const PHOTOGRAPH = photograph(LINK)

/** Simulates a terminal screenshot with character cells of 10 × 20 pixels. */
function screenshot(text: string): Uint8Array {
  const lines = text.split('\n')
  const png = new PNG({ width: 10 * (lines[0]?.length ?? 0), height: 20 * lines.length })
  for (let at = 0; at < png.width * png.height; at++) {
    const [x, y] = [at % png.width, Math.floor(at / png.width)]
    const character = lines[Math.floor(y / 20)]?.[Math.floor(x / 10)] ?? ' '
    const isLight = (y % 20 < 10 ? '█▀' : '█▄').includes(character)
    png.data.set(isLight ? [255, 255, 255, 255] : [0, 0, 0, 255], 4 * at)
  }
  return new Uint8Array(PNG.sync.write(png))
}

describe('QR code images', () => {
  it('DIS-4 reads a PNG with data after its end marker', () => {
    expect(readLinkFromFile(concat(renderQrPng(LINK), utf8('\n')))).toBe(LINK)
  })

  it('DIS-4 reads the link from a PNG, an SVG, a photograph and a text file', () => {
    expect(readLinkFromFile(renderQrPng(LINK))).toBe(LINK)
    expect(readLinkFromFile(utf8(renderQrSvg(LINK)))).toBe(LINK)
    expect(readLinkFromFile(PHOTOGRAPH)).toBe(LINK)
    expect(readLinkFromFile(utf8(`\ufeffJoin us:\r\n${LINK}\r\nThanks!`))).toBe(LINK)
  })

  it('DIS-4 draws a scannable code for a terminal, with or without colors', () => {
    const [plain, coloured] = [renderQrText(LINK, 'plain'), renderQrText(LINK, 'colours')]
    expect(plain).toMatch(/^[█▀▄ \n]+$/)
    expect(coloured.split('\n').every((line) => line.startsWith('\u001b[97;40m'))).toBe(true)
    expect(plain.split('\n').length).toBeLessThan(24)
    expect(readLinkFromFile(screenshot(plain))).toBe(LINK)
  })

  it('DIS-4 gives each kind of unreadable file its own error message', () => {
    const png = renderQrPng(LINK)
    const empty = new PNG({ width: 300, height: 300 })
    const huge = Uint8Array.from(png)
    new DataView(huge.buffer).setUint32(16, 200_000)
    const wrong: readonly [string, Uint8Array, string, RegExp][] = [
      ['no code', new Uint8Array(PNG.sync.write(empty)), 'invitation/no-code', /closer and straight/],
      ['half a picture', png.subarray(0, png.byteLength / 2), 'invitation/not-a-picture', /damaged/],
      ['a large file', new Uint8Array(MAX_PICTURE_BYTES + 1), 'invitation/too-large', /MB/],
      ['a huge picture', huge, 'invitation/too-large', /200000 × \d+ pixels/],
      ['HEIC', utf8('\0\0\0\u0018ftypheic\0\0\0\0'), 'invitation/not-a-picture', /only plain text/],
      ['text', utf8('Dear all,\n'), 'invitation/not-a-picture', /text/],
      ['nothing', new Uint8Array(), 'invitation/not-a-picture', /no invitation/],
      ['anything', Uint8Array.of(0xff, 0xfe, 0xfd), 'invitation/not-a-picture', /not a picture/],
    ]
    for (const [name, bytes, code, words] of wrong) {
      const error = captureError(() => readLinkFromFile(bytes))
      expect([name, error.code]).toEqual([name, code])
      expect(error.text).toMatch(words)
    }
  })

  it('DIS-4 NET-5 rejects a PNG decompression bomb', () => {
    const chunk = (type: string, content: Uint8Array): Uint8Array => {
      const numbers = Buffer.alloc(8)
      numbers.writeUInt32BE(content.byteLength, 0)
      numbers.writeUInt32BE(crc32(concat(utf8(type), content)), 4)
      return concat(numbers.subarray(0, 4), utf8(type), content, numbers.subarray(4))
    }
    const code = renderQrPng(LINK)
    const [signature, head] = [code.subarray(0, 8), Uint8Array.from(code.subarray(16, 29))]
    const twice = concat(code.subarray(0, 33), chunk('IHDR', head), code.subarray(33))
    head[12] = 1
    const pixels = chunk('IDAT', deflateSync(Buffer.alloc(64 * 1024 * 1024)))
    const interlaced = concat(signature, chunk('IHDR', head), pixels, chunk('IEND', new Uint8Array()))
    for (const bytes of [interlaced, twice]) {
      expect(captureError(() => readLinkFromFile(bytes)).code).toBe('invitation/not-a-picture')
    }
  })

  it('DIS-4 NET-5 rejects a JPEG with too many scans, ignoring a video that is appended to the file', () => {
    const segment = (marker: number, ...content: number[]): number[] => {
      const length = content.length + 2
      return [0xff, marker, length >> 8, length & 255, ...content]
    }
    const none = (count: number): number[] => Array(count).fill(0)
    // 4000 × 4000 pixels, with scans of a few bytes each that change nothing.
    const scan = [...segment(0xda, 1, 1, 0, 1, 63, 0), ...none(32)]
    const slow = Uint8Array.from([
      ...[0xff, 0xd8, ...segment(0xdb, 0, ...Array(64).fill(1))],
      ...segment(0xc2, 8, 15, 160, 15, 160, 1, 1, 0x11, 0),
      ...segment(0xc4, 0x10, 1, ...none(15), 0xe0),
      ...Array.from({ length: 2000 }, () => scan).flat(),
      ...[0xff, 0xd9],
    ])
    expect(captureError(() => readLinkFromFile(slow)).code).toBe('invitation/not-a-picture')
    const film = new Uint8Array(1000).map((_, at) => (at % 2 === 0 ? 0xff : 0xda))
    expect(readLinkFromFile(concat(PHOTOGRAPH, film))).toBe(LINK)
  })

  it('DIS-4 reads a QR code from an interlaced PNG', () => {
    const path = new URL('fixtures/interlaced.png', import.meta.url)
    expect(readLinkFromFile(new Uint8Array(readFileSync(path)))).toBe('ASKEE://JOIN/1/INTERLACED')
  })
})

it.each([
  ['black', 0],
  ['white', 255],
])('DIS-4 reads a %s code on a transparent background', (_, ink) => {
  const code = PNG.sync.read(Buffer.from(renderQrPng(LINK)))
  for (let at = 0; at < code.data.length; at += 4) code.data.set([ink, ink, ink, 255 - code.data[at]!], at)
  expect(readLinkFromFile(PNG.sync.write(code))).toBe(LINK)
})

describe('a slide with several codes', () => {
  const slideOf = (texts: readonly string[]): Uint8Array => {
    const codes = texts.map((text) => PNG.sync.read(Buffer.from(renderQrPng(text))))
    const side = Math.max(...codes.map(({ width }) => width))
    const slide = new PNG({ width: side * codes.length, height: side })
    slide.data.fill(255)
    for (const [at, code] of codes.entries())
      PNG.bitblt(code, slide, 0, 0, code.width, code.height, at * side, 0)
    return PNG.sync.write(slide, { filterType: 0 })
  }

  it.each([0, 1, 2])('DSK-9 finds the invitation at position %i', (at) => {
    expect(readLinkFromFile(slideOf(['Room 12', 'Second floor'].toSpliced(at, 0, LINK)))).toBe(LINK)
  })
})
