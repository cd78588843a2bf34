import { AskeeError, utf8 } from '@askee/core'
import { isContainedPath, TIME_BYTES, toNanoseconds } from './input.ts'

/** One of a campaign's shared files. */
export interface ImageFile {
  /**
   * Path with `/` separators. A relative path starts at the program's working directory. A file with an absolute path, such as
   * `/usr/local/lib/x.zip`, can be opened but does not appear when the program lists its working directory.
   */
  readonly path: string
  /** Size in bytes. */
  readonly size: number
  /** Index of an earlier file in the list that has the same content, which is then stored only once. */
  readonly sameAs?: number
  /** The modification time, in milliseconds since 1970. Default: 1 January 2000. */
  readonly modified?: number | undefined
}

/** The positions of the index and the files in an image. All bytes between them are zero. */
export interface ImageLayout {
  /** The encoded directory tree, which is stored at the start of the image. */
  readonly index: Uint8Array
  /** The offset of each file, in the order in which the files were given. Offsets are not ascending. */
  readonly offsets: number[]
  /** Size of the whole image in bytes. */
  readonly size: number
}

/** Files of at least this size start at a multiple of 1 MiB. The padding then adds at most a quarter to a file's size. */
const LARGE_FILE_BYTES = 4 * 2 ** 20
const ALIGNMENT = 2 ** 20

/** Constants of the index format. They must match assembly/image.ts. */
const MAGIC = 'AskeeIm1'
const ENTRY_BYTES = 24
const DIRECTORY = 3
const FILE = 4
const [IS_HIDDEN, HAS_TIME] = [1, 2]
const MAX_NAME_BYTES = 1024

interface Entry {
  readonly name: Uint8Array
  /** A directory's children by name; undefined for a file. */
  readonly children: Map<string, Entry> | undefined
  /** Position of a file in the caller's list. */
  readonly position: number
  hidden: boolean
  /** A directory has the time of its newest file. The root has none. */
  modified?: number
  /** The index of a directory's first child among all entries. */
  firstChild: number
  /** A file's size, or the number of a directory's children. */
  size: number
}

/**
 * Lays out shared files as one read-only byte range, which a program reads on demand. The layout does not depend on the
 * order of `files`. Large files come last and start at multiples of 1 MiB, so their chunks are the same in every image.
 *
 * The index is: magic, entries, names. Entry 0 is the root. The children of a directory are consecutive entries, sorted
 * by the bytes of their names for binary search. An entry is: name offset (u32), name length (u16), type (u8), flags
 * (u8), start (u64), size (u64), all little-endian. With the flag `HAS_TIME`, u64 nanoseconds precede its name.
 *
 * @throws AskeeError `wasi/input` for a path that is invalid, given twice, or both a file and a folder
 */
export function computeImageLayout(files: readonly ImageFile[]): ImageLayout {
  const entries = [buildTree(files)]
  for (const entry of entries) {
    if (entry.children === undefined) continue
    entry.firstChild = entries.length
    entry.size = entry.children.size
    for (const child of [...entry.children.values()].sort((a, b) => Buffer.compare(a.name, b.name)))
      entries.push(child)
  }
  const namesStart = MAGIC.length + entries.length * ENTRY_BYTES
  const timeBytesOf = ({ modified }: Entry): number => (modified === undefined ? 0 : TIME_BYTES)
  const index = new Uint8Array(
    entries.reduce((sum, entry) => sum + timeBytesOf(entry) + entry.name.byteLength, namesStart),
  )

  const offsets = files.map(() => 0)
  let size = index.byteLength
  for (const large of [false, true]) {
    for (const entry of entries) {
      if (entry.children !== undefined || files[entry.position]?.sameAs !== undefined) continue
      if (entry.size >= LARGE_FILE_BYTES !== large) continue
      const offset = large ? Math.ceil(size / ALIGNMENT) * ALIGNMENT : size
      offsets[entry.position] = offset
      size = offset + entry.size
    }
  }
  files.forEach(({ sameAs }, position) => {
    if (sameAs !== undefined) offsets[position] = offsets[sameAs] as number
  })

  const view = new DataView(index.buffer)
  index.set(utf8(MAGIC))
  let nameOffset = namesStart
  entries.forEach((entry, number) => {
    const at = MAGIC.length + number * ENTRY_BYTES
    if (entry.modified !== undefined) view.setBigUint64(nameOffset, toNanoseconds(entry.modified), true)
    nameOffset += timeBytesOf(entry)
    view.setUint32(at, nameOffset, true)
    view.setUint16(at + 4, entry.name.byteLength, true)
    view.setUint8(at + 6, entry.children === undefined ? FILE : DIRECTORY)
    view.setUint8(at + 7, (entry.hidden ? IS_HIDDEN : 0) | (entry.modified === undefined ? 0 : HAS_TIME))
    const start = entry.children === undefined ? (offsets[entry.position] as number) : entry.firstChild
    view.setBigUint64(at + 8, BigInt(start), true)
    view.setBigUint64(at + 16, BigInt(entry.size), true)
    index.set(entry.name, nameOffset)
    nameOffset += entry.name.byteLength
  })
  return { index, offsets, size }
}

function buildTree(files: readonly ImageFile[]): Entry {
  const name = utf8('')
  const root: Entry = { name, children: new Map(), position: 0, hidden: false, firstChild: 0, size: 0 }
  files.forEach(({ path, size, sameAs, modified }, position) => {
    const refuse = (expected: string): never => {
      throw new AskeeError('wasi/input', `expected ${expected}, received the shared file ${path}`)
    }
    const isAbsolute = path.startsWith('/')
    const inner = isAbsolute ? path.slice(1) : path
    if (!isContainedPath(inner)) refuse('a path without ".", ".." or a backslash')
    if (!Number.isSafeInteger(size) || size < 0) refuse('a size in whole bytes')
    if (sameAs !== undefined && (sameAs >= position || files[sameAs]?.size !== size))
      refuse('`sameAs` to name an earlier file of the same size')
    const parts = inner.split('/')
    let parent = root
    parts.forEach((part, depth) => {
      const isFile = depth === parts.length - 1
      let entry = parent.children?.get(part)
      if (entry === undefined) {
        const children = isFile ? undefined : new Map()
        entry = { name: utf8(part), children, position, hidden: depth === 0, firstChild: 0, size }
        if (entry.name.byteLength > MAX_NAME_BYTES) refuse(`names of at most ${MAX_NAME_BYTES} bytes`)
        parent.children?.set(part, entry)
      } else if (isFile || entry.children === undefined) refuse('each path to name one file or folder')
      if (!isAbsolute) entry.hidden = false
      if (modified !== undefined) entry.modified = Math.max(entry.modified ?? 0, modified)
      parent = entry
    })
  })
  return root
}
