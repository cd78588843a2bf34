/** The global `Buffer`: the package `buffer`, with the encoding base64url added. */
import { Buffer } from 'buffer/index.js'

const from = Buffer.from as (...args: unknown[]) => Buffer
const encode = Buffer.prototype.toString

// The package's base64 decoder accepts both alphabets.
Buffer.from = (value: unknown, encoding?: unknown, length?: unknown): Buffer =>
  from(value, encoding === 'base64url' ? 'base64' : encoding, length)

Buffer.prototype.toString = function (encoding, start, end): string {
  if (encoding !== 'base64url') return encode.call(this, encoding, start, end)
  return encode.call(this, 'base64', start, end).replaceAll('+', '-').replaceAll('/', '_').replaceAll('=', '')
}

export { Buffer }
