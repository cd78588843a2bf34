/** The calls of `node:zlib` that the shared packages make. */
import { unzlibSync, zlibSync } from 'fflate'

/** Zstandard's magic number, and a frame header with a window of 128 KiB (RFC 8878, 3.1.1). */
const FRAME_HEADER = Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0, 7 << 3)
const MAX_BLOCK_BYTES = 128 * 1024

export function deflateSync(bytes: Uint8Array): Buffer {
  return Buffer.from(zlibSync(bytes))
}

export function inflateSync(bytes: Uint8Array, { maxOutputLength }: { maxOutputLength: number }): Buffer {
  const inflated = unzlibSync(bytes, { out: new Uint8Array(maxOutputLength + 1) })
  if (inflated.length > maxOutputLength) throw new RangeError(`expected at most ${maxOutputLength} bytes`)
  return Buffer.from(inflated)
}

/** Writes a valid frame of uncompressed blocks, for peers that request Zstandard. A compressor would not fit the page. */
export function zstdCompress(
  bytes: Uint8Array,
  _options: object,
  done: (error: null, frame: Buffer) => void,
): void {
  const parts: Uint8Array[] = [FRAME_HEADER]
  for (let at = 0; at === 0 || at < bytes.length; at += MAX_BLOCK_BYTES) {
    const block = bytes.subarray(at, at + MAX_BLOCK_BYTES)
    const header = (block.length << 3) | Number(at + block.length === bytes.length)
    parts.push(Uint8Array.of(header, header >> 8, header >> 16), block)
  }
  done(null, Buffer.concat(parts))
}
