/** Reads files in place. Reads are synchronous, because most are tiny. */
import { closeSync, opendirSync, openSync, readSync } from 'node:fs'
import { join } from 'node:path'
import { invalidRecord, type StoredBytes } from '../bytes.ts'

/** @param use provides a file descriptor for one read */
export function openRange(
  use: <T>(read: (file: number) => T) => T,
  start: number,
  size: number,
): StoredBytes {
  return {
    size,
    async read(offset, length) {
      const bytes = Buffer.allocUnsafe(Math.max(0, Math.min(length, size - offset)))
      for (let at = 0; at < bytes.byteLength;) {
        const count = use((file) => readSync(file, bytes, at, bytes.byteLength - at, start + offset + at))
        if (count === 0) throw invalidRecord('a file was changed while it was read')
        at += count
      }
      return bytes
    },
  }
}

export function openFile(path: string, size: number): StoredBytes {
  const use = <T>(read: (file: number) => T): T => {
    const file = openSync(path, 'r')
    try {
      return read(file)
    } finally {
      closeSync(file)
    }
  }
  return openRange(use, 0, size)
}

/** Yields everything below a folder that is not a folder, with `/` in its path. It enters no link. */
export function* walk(root: string, folder = ''): Generator<{ path: string; isFile: boolean }> {
  using directory = opendirSync(join(root, folder))
  for (let entry = directory.readSync(); entry !== null; entry = directory.readSync()) {
    if (entry.isDirectory()) yield* walk(root, `${folder}${entry.name}/`)
    else yield { path: folder + entry.name, isFile: entry.isFile() }
  }
}
