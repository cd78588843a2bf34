import { createCipheriv, createDecipheriv, createHash } from 'node:crypto'
import { type FileHandle, open, unlink } from 'node:fs/promises'
import { join } from 'node:path'
import { claimingDiskSpace, concat, type Digest, type Random, toHex } from '@askee/core'
import { MIB } from '@askee/core/units'
import type { OutputSpool } from './executor.ts'

/** The output's digest authenticates the files, so the cipher need not. */
const CIPHER = 'aes-256-ctr'
/** A constant is safe, because each key encrypts one stream. */
const IV = new Uint8Array(16)
/** Each file is freed before its content is passed on, so that an output never takes its disk space twice. */
const FILE_BYTES = 16 * MIB
const WRITE_BYTES = MIB
const PIECE_BYTES = 256 * 1024
const TAIL_BYTES = 64

/**
 * Holds outputs on disk until their digest is known, which the block store needs before it can encrypt them. The files have no
 * names and their key exists only in memory, so even a crash leaves nothing behind.
 */
export function createOutputSpool(directory: string, random: Random): OutputSpool {
  return async (parts) => {
    const key = random.bytes(32)
    const cipher = createCipheriv(CIPHER, key, IV)
    const hash = createHash('sha256')
    const files: FileHandle[] = []
    const close = async (): Promise<void> => {
      await Promise.allSettled(files.splice(0).map((file) => file.close()))
    }
    let byteLength = 0
    let tail: Uint8Array = new Uint8Array()
    try {
      for await (const batch of claimingDiskSpace(directory, inBatches(parts))) {
        if (byteLength % FILE_BYTES === 0) {
          const path = join(directory, `output-${toHex(random.bytes(8))}.tmp`)
          files.push(await open(path, 'wx+', 0o600))
          await unlink(path)
        }
        hash.update(batch)
        await files.at(-1)?.writeFile(cipher.update(batch))
        byteLength += batch.byteLength
        tail = concat(tail, batch.subarray(-TAIL_BYTES)).subarray(-TAIL_BYTES)
      }
    } catch (error) {
      await close()
      throw error
    }
    return { byteLength, digest: hash.digest('hex') as Digest, tail, read: () => consume(files, key), close }
  }
}

/** Regroups a stream into batches of `WRITE_BYTES`. Each batch overwrites the previous one. */
async function* inBatches(parts: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const batch = new Uint8Array(WRITE_BYTES)
  let filled = 0
  for await (const part of parts) {
    for (let at = 0; at < part.byteLength;) {
      const piece = part.subarray(at, at + WRITE_BYTES - filled)
      batch.set(piece, filled)
      at += piece.byteLength
      filled = (filled + piece.byteLength) % WRITE_BYTES
      if (filled === 0) yield batch
    }
  }
  if (filled > 0) yield batch.subarray(0, filled)
}

async function* consume(files: FileHandle[], key: Uint8Array): AsyncGenerator<Uint8Array> {
  const decipher = createDecipheriv(CIPHER, key, IV)
  const buffer = new Uint8Array(FILE_BYTES)
  for (let file = files.shift(); file !== undefined; file = files.shift()) {
    const content = await readAndClose(file, buffer)
    for (let at = 0; at < content.byteLength; at += PIECE_BYTES)
      yield decipher.update(content.subarray(at, at + PIECE_BYTES))
  }
}

async function readAndClose(file: FileHandle, into: Uint8Array): Promise<Uint8Array> {
  try {
    for (let length = 0; ;) {
      const { bytesRead } = await file.read(into, length, into.byteLength - length, length)
      if (bytesRead === 0) return into.subarray(0, length)
      length += bytesRead
    }
  } finally {
    await file.close()
  }
}
