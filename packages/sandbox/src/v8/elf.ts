import { open } from 'node:fs/promises'
import { AskeeError } from '@askee/core'

/** The load-time dependencies of an ELF executable or library. */
export interface ElfDependencies {
  /** The dynamic loader (PT_INTERP); null for a library, or a program linked statically. */
  readonly interpreter: string | null
  /** Names of libraries (DT_NEEDED), in order. */
  readonly libraries: readonly string[]
  /** Directories to search for libraries first (DT_RPATH, DT_RUNPATH). Variables such as `$ORIGIN` are not expanded. */
  readonly folders: readonly string[]
}

const HEADER_BYTES = 64
const ENTRY_BYTES = 16
/** Sanity limit on the number of ELF segments, far above that of any real file. */
const MAX_SEGMENTS = 64
const MAX_DYNAMIC_BYTES = 64 * 1024
const MAX_STRINGS_BYTES = 16 * 1024 * 1024
const LOADED = 1
const DYNAMIC = 2
const INTERPRETER = 3
const TAGS = { needed: 1n, strings: 5n, stringsBytes: 10n, rpath: 15n, runpath: 29n } as const

interface Segment {
  readonly type: number
  readonly offset: number
  readonly address: number
  readonly bytes: number
}

/** An open ELF file. */
interface ElfFile {
  read(offset: number, length: number): Promise<Buffer>
  bad(expected: string): AskeeError
}

/**
 * Parses the headers of a 64-bit little-endian ELF file (System V ABI, chapters 4 and 5) without executing it.
 * @throws AskeeError `sandbox/elf` if the file is not ELF or is corrupt
 */
export async function readElfDependencies(path: string): Promise<ElfDependencies> {
  const file = await open(path)
  const bad = (expected: string) => new AskeeError('sandbox/elf', `expected ${expected} in ${path}`)
  const read = async (offset: number, length: number): Promise<Buffer> => {
    if (!Number.isSafeInteger(offset)) throw bad('an offset inside the file')
    const { buffer, bytesRead } = await file.read(Buffer.alloc(length), 0, length, offset)
    if (bytesRead !== length) throw bad(`${length} bytes at ${offset}`)
    return buffer
  }
  try {
    const segments = await readSegments({ read, bad })
    const needs = await readDynamicSegment({ read, bad }, segments)
    const loader = segments.find(({ type }) => type === INTERPRETER)
    const interpreter = loader ? textAt(await read(loader.offset, Math.min(loader.bytes, 4096)), 0) : null
    return { interpreter, ...needs }
  } finally {
    await file.close()
  }
}

async function readSegments({ read, bad }: ElfFile): Promise<Segment[]> {
  const header = await read(0, HEADER_BYTES)
  const isElf64 = header.readUInt32BE(0) === 0x7f454c46 && header[4] === 2 && header[5] === 1
  if (!isElf64) throw bad('a 64-bit little endian ELF file')
  const [start, size, count] = [integer(header, 32), header.readUInt16LE(54), header.readUInt16LE(56)]
  if (size < 56 || count > MAX_SEGMENTS) throw bad(`at most ${MAX_SEGMENTS} program headers of 56 bytes`)
  const table = await read(start, size * count)
  return Array.from({ length: count }, (_, index) => {
    const row = table.subarray(index * size)
    const type = row.readUInt32LE(0)
    return { type, offset: integer(row, 8), address: integer(row, 16), bytes: integer(row, 32) }
  })
}

async function readDynamicSegment(
  { read, bad }: ElfFile,
  segments: readonly Segment[],
): Promise<Omit<ElfDependencies, 'interpreter'>> {
  const dynamic = segments.find(({ type }) => type === DYNAMIC)
  if (dynamic === undefined) return { libraries: [], folders: [] }
  const table = await read(dynamic.offset, Math.min(dynamic.bytes, MAX_DYNAMIC_BYTES))
  const entries: (readonly [bigint, number])[] = []
  for (let at = 0; at + ENTRY_BYTES <= table.byteLength; at += ENTRY_BYTES) {
    const tag = table.readBigUInt64LE(at)
    if (tag === 0n) break
    entries.push([tag, integer(table, at + 8)])
  }
  const all = (...tags: bigint[]) => entries.filter(([tag]) => tags.includes(tag)).map(([, value]) => value)
  const [address = 0, size = 0] = [all(TAGS.strings)[0], all(TAGS.stringsBytes)[0]]
  const holder = segments.find(
    (one) => one.type === LOADED && address >= one.address && address < one.address + one.bytes,
  )
  if (holder === undefined || size > MAX_STRINGS_BYTES) throw bad('a table of names')
  const strings = await read(holder.offset + address - holder.address, size)
  return {
    libraries: all(TAGS.needed).map((at) => textAt(strings, at)),
    folders: all(TAGS.rpath, TAGS.runpath).flatMap((at) => textAt(strings, at).split(':')),
  }
}

function integer(bytes: Buffer, at: number): number {
  return Number(bytes.readBigUInt64LE(at))
}

function textAt(bytes: Buffer, at: number): string {
  const end = bytes.indexOf(0, at)
  return bytes.toString('utf8', at, end < 0 ? bytes.byteLength : end)
}
