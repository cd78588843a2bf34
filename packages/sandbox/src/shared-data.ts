import { open } from 'node:fs/promises'
import { AskeeError, errorText } from '@askee/core'
import type { SharedImageReader } from './executor.ts'

/** Limits on the total size and on the number of files of one campaign's shared data. */
export const MAX_SHARED_BYTES = 16 * 1024 ** 3
export const MAX_SHARED_FILES = 250_000

/** A part of a campaign's shared data: bytes in memory, or a file of a known size. */
export type SharedDataPart = { readonly offset: number } & (
  | { readonly bytes: Uint8Array }
  | { readonly path: string; readonly size: number }
)

/** Maximum number of files open at once during one read. */
const CONCURRENT_FILES = 16

/**
 * Combines non-overlapping parts into one range of `size` bytes, with zeros in the gaps. Files are read on demand. A read rejects
 * with `sandbox/shared-file` if a file is unreadable or has changed.
 */
export function assembleSharedData(size: number, parts: readonly SharedDataPart[]): SharedImageReader {
  const sorted = parts.filter((part) => sizeOf(part) > 0).sort((a, b) => a.offset - b.offset)
  const modified = new Map<SharedDataPart, number>()
  return {
    size,
    async read(offset, length) {
      const target = new Uint8Array(Math.max(0, Math.min(length, size - offset)))
      const end = offset + target.byteLength
      let next = firstEndingAfter(sorted, offset)
      const copyParts = async (): Promise<void> => {
        for (let part = sorted[next++]; part !== undefined && part.offset < end; part = sorted[next++]) {
          const start = Math.max(offset, part.offset)
          const range = target.subarray(start - offset, part.offset + sizeOf(part) - offset)
          await copyPart(part, start - part.offset, range, modified)
        }
      }
      await Promise.all(Array.from({ length: CONCURRENT_FILES }, copyParts))
      return target
    },
  }
}

function sizeOf(part: SharedDataPart): number {
  return 'bytes' in part ? part.bytes.byteLength : part.size
}

function firstEndingAfter(sorted: readonly SharedDataPart[], offset: number): number {
  let [low, high] = [0, sorted.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    const part = sorted[middle] as SharedDataPart
    if (part.offset + sizeOf(part) > offset) high = middle
    else low = middle + 1
  }
  return low
}

/**
 * Fills `target` with the bytes of `part` from `position` on.
 * @param modified the modification time of each file at its first read, which is used to detect later changes
 */
async function copyPart(
  part: SharedDataPart,
  position: number,
  target: Uint8Array,
  modified: Map<SharedDataPart, number>,
): Promise<void> {
  if ('bytes' in part) return target.set(part.bytes.subarray(position, position + target.byteLength))
  try {
    const file = await open(part.path, 'r')
    try {
      const { size, mtimeMs } = await file.stat()
      if (size !== part.size) throw new Error(`its size changed from ${part.size} to ${size} bytes`)
      if (mtimeMs !== (modified.get(part) ?? mtimeMs)) throw new Error('it was changed meanwhile')
      modified.set(part, mtimeMs)
      for (let at = 0; at < target.byteLength;) {
        const { bytesRead } = await file.read(target, at, target.byteLength - at, position + at)
        if (bytesRead === 0) throw new Error('it became shorter')
        at += bytesRead
      }
    } finally {
      await file.close()
    }
  } catch (cause) {
    const text = `the shared file ${part.path} cannot be read: ${errorText(cause)}`
    throw new AskeeError('sandbox/shared-file', text, { path: part.path }, { cause })
  }
}
