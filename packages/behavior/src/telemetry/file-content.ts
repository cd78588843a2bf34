import type { FileHandle } from 'node:fs/promises'
import { pipeline, Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'

/** The bytes of an open file, decompressed if it is a gzip file. */
export interface FileContent {
  readonly isCompressed: boolean
  /** The size and modification time, which change with the content. */
  readonly version: string
  /** Yields the content from an offset on. Throws if the file is damaged. */
  chunks(from: number): AsyncIterable<Uint8Array>
}

const CHUNK_BYTES = 64 * 1024

export async function openContent(file: FileHandle): Promise<FileContent> {
  const { size, mtimeMs } = await file.stat()
  async function* stored(from: number): AsyncIterable<Uint8Array> {
    for (let position = from; position < size;) {
      const bytes = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, size - position))
      const { bytesRead } = await file.read(bytes, 0, bytes.byteLength, position)
      if (bytesRead === 0) return
      position += bytesRead
      yield bytes.subarray(0, bytesRead)
    }
  }
  async function* decompressed(from: number): AsyncIterable<Uint8Array> {
    let position = 0
    // The iteration throws any error of the pipeline.
    const stream = pipeline(Readable.from(stored(0), { objectMode: false }), createGunzip(), () => {})
    for await (const bytes of stream as AsyncIterable<Uint8Array>) {
      if (position + bytes.byteLength > from) yield bytes.subarray(Math.max(0, from - position))
      position += bytes.byteLength
    }
  }
  const { buffer: magic } = await file.read(Buffer.alloc(2), 0, 2, 0)
  const isCompressed = magic[0] === 0x1f && magic[1] === 0x8b
  return { isCompressed, version: `${size} ${mtimeMs}`, chunks: isCompressed ? decompressed : stored }
}

/** Reads up to `length` bytes. If the file is damaged after the first of them, returns those before the damage. */
export async function readRange(content: FileContent, from: number, length: number): Promise<Uint8Array> {
  const parts: Uint8Array[] = []
  let size = 0
  try {
    for await (const bytes of content.chunks(from)) {
      parts.push(bytes)
      size += bytes.byteLength
      if (size >= length) break
    }
  } catch (error) {
    if (size === 0) throw error
  }
  return Buffer.concat(parts, Math.min(size, length))
}
