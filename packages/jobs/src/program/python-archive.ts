/** The zip archive with the library of a Python runtime. */
import { open, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { MountedFile } from '../inputs/task-paths.ts'

const LOCAL_HEADER_BYTES = 30

interface ZipEntry {
  readonly name: string
  /** The offset of the file's local header. */
  readonly offset: number
  readonly storedBytes: number
}

/** Lists the files in a zip archive. Returns an empty list if the archive has no central directory. */
export async function listZipEntries(path: string): Promise<ZipEntry[]> {
  await using file = await open(path)
  const read = async (position: number, length: number): Promise<Buffer> =>
    (await file.read(Buffer.alloc(length), 0, length, position)).buffer
  const { size } = await file.stat()
  const tail = await read(Math.max(0, size - 66_000), Math.min(size, 66_000))
  const end = tail.lastIndexOf('PK\x05\x06', -22)
  if (end < 0) return []
  const directory = await read(tail.readUInt32LE(end + 16), Math.min(size, tail.readUInt32LE(end + 12)))
  const entries: ZipEntry[] = []
  for (let at = 0; at + 46 <= directory.byteLength; ) {
    const nameEnd = at + 46 + directory.readUInt16LE(at + 28)
    const [offset, storedBytes] = [directory.readUInt32LE(at + 42), directory.readUInt32LE(at + 20)]
    entries.push({ name: directory.toString('utf8', at + 46, nameEnd), offset, storedBytes })
    at = nameEnd + directory.readUInt16LE(at + 30) + directory.readUInt16LE(at + 32)
  }
  return entries
}

/**
 * Returns the default runtime's library with zeros in place of these packages, as a copy in `folder`. Zeros cost almost nothing
 * to send, and the other files must keep their offsets, because a snapshot of the interpreter holds the archive's directory.
 */
export async function omitPackages(
  library: readonly MountedFile[],
  packages: readonly string[],
  folder: string,
): Promise<readonly MountedFile[]> {
  const original = library[0]?.source
  if (original === undefined || packages.length === 0) return library
  const [archive, omitted] = [await readFile(original), new Set(packages)]
  for (const { name, offset, storedBytes } of await listZipEntries(original)) {
    if (!omitted.has(name.split('/')[0] ?? '')) continue
    const header = LOCAL_HEADER_BYTES + archive.readUInt16LE(offset + 26) + archive.readUInt16LE(offset + 28)
    archive.fill(0, offset, offset + header + storedBytes)
  }
  const source = join(folder, 'library.zip')
  await writeFile(source, archive)
  return library.map((file) => (file.source === original ? { ...file, source } : file))
}
