/**
 * Splits the data of a WASI program into files that people can open, and a frame with everything else. Joining them gives the
 * bytes that manifests and receipts name. The encodings are those of @askee/wasi when version 1 was defined.
 */
import { orUndefined } from '@askee/core'
import { MIB } from '@askee/core/units'
import { asBuffer, type StoredBytes } from '../bytes.ts'
import { MAX_FILES, MAX_FRAME_BYTES } from './schema.ts'

export type ContentKind = 'module' | 'input' | 'output' | 'shared'

/** The sources of a segment that are no file. */
export const FRAME = -1
export const ZEROS = -2

export interface Segment {
  /** The index of a file, {@link FRAME} or {@link ZEROS}. */
  readonly source: number
  readonly offset: number
  readonly length: number
}

export interface LaidOutFile {
  readonly name: string
  readonly size: number
  /** Its position in the data. Absent if it is scattered. */
  readonly at?: number
}

export interface Layout {
  readonly files: readonly LaidOutFile[]
  /** The data, from its start to its end. */
  segments(): Iterable<Segment>
  /** An input's environment and arguments. */
  readonly command?: { readonly env: readonly string[]; readonly args: readonly string[] }
  /** An output's exit code, or null if the program did not exit. */
  readonly exitCode?: number | null
}

const ENTRY_BYTES = 24
const FILE_ENTRY = 4
const MAX_PATH_LENGTH = 4096
const [EXIT, STDOUT, STDERR, FILE] = [0, 1, 2, 3]
const RECORD_HEAD_BYTES = 5

const PARSERS = { input: parseInput, output: parseOutput, shared: parseImage }
const WHOLE_NAMES = { module: 'program.wasm', input: 'input', output: 'stdout', shared: 'shared' }

/** Returns undefined if the frame does not describe data of this kind and size. */
export function layoutOf(kind: ContentKind, size: number, frame: Uint8Array | undefined): Layout | undefined {
  if (frame === undefined) {
    const files = [{ name: WHOLE_NAMES[kind], size, at: 0 }]
    return { files, segments: () => [{ source: 0, offset: 0, length: size }] }
  }
  return kind === 'module' ? undefined : orUndefined(() => PARSERS[kind](asBuffer(frame), size))
}

/** Reads what would be the frame of the data. Whether it is one is up to {@link layoutOf}. */
export async function readFrame(kind: ContentKind, data: StoredBytes): Promise<Uint8Array | undefined> {
  if (kind === 'output') return readOutputFrame(data)
  if (kind === 'module' || data.size < 8 + ENTRY_BYTES) return undefined
  const start = asBuffer(await data.read(0, 12))
  let length = start.readUInt32LE(kind === 'input' ? 0 : 8)
  // The names follow the entries of an image, and that of the last entry ends its index.
  if (kind === 'shared' && length >= ENTRY_BYTES && length <= data.size) {
    const last = asBuffer(await data.read(length - ENTRY_BYTES, ENTRY_BYTES))
    length = last.readUInt32LE(0) + last.readUInt16LE(4)
  }
  return length <= Math.min(data.size, MAX_FRAME_BYTES) ? data.read(0, length) : undefined
}

function check(condition: boolean): asserts condition {
  if (!condition) throw new RangeError('not a frame')
}

/** Bounds the memory that a frame's paths take, since each repeats those of its parents. */
function createPathBuilder(): (parent: string | undefined, name: Buffer) => string {
  let total = 0
  return (parent, name) => {
    check(parent !== undefined && parent.length + name.byteLength <= MAX_PATH_LENGTH)
    total += parent.length + name.byteLength
    check(total <= 2 * MAX_FRAME_BYTES)
    return `${parent}${parent && '/'}${name}`
  }
}

/** Lays out files that follow the frame in order. Only a large file may be aligned, which bounds the zeros. */
function afterFrame(frame: Buffer, size: number, files: readonly Required<LaidOutFile>[]): Layout {
  const segments: Segment[] = [{ source: FRAME, offset: 0, length: frame.byteLength }]
  let end = frame.byteLength
  for (const [source, { at, size: length }] of files.entries()) {
    if (length === 0) continue
    check(at === end || (at > end && at - end < MIB && length >= 4 * MIB))
    if (at > end) segments.push({ source: ZEROS, offset: 0, length: at - end })
    segments.push({ source, offset: 0, length })
    end = at + length
  }
  check(end === size && files.length <= MAX_FILES)
  return { files, segments: () => segments }
}

function parseInput(frame: Buffer, size: number): Layout {
  const u32 = (at: number): number => frame.readUInt32LE(at)
  const bytesAt = (at: number): Buffer => {
    check(u32(at) + u32(at + 4) <= frame.byteLength)
    return frame.subarray(u32(at), u32(at) + u32(at + 4))
  }
  const textsAt = (at: number): string[] => {
    const texts = bytesAt(at + 4)
      .toString()
      .split('\0')
    check(texts.pop() === '' && texts.length === u32(at))
    return texts
  }
  check(u32(0) === frame.byteLength && u32(44) <= 2 * MAX_FILES)
  const files = [{ name: 'stdin', at: u32(36), size: u32(40) }]
  const [paths, buildPath] = [[''], createPathBuilder()]
  for (let i = 0, entry = 48; i < u32(44); i++, entry += ENTRY_BYTES) {
    const name = buildPath(paths[u32(entry)], bytesAt(entry + 4))
    paths.push(name)
    if (u32(entry + 12) === FILE_ENTRY) files.push({ name, at: u32(entry + 16), size: u32(entry + 20) })
  }
  return { ...afterFrame(frame, size, files), command: { args: textsAt(12), env: textsAt(24) } }
}

function parseImage(frame: Buffer, size: number): Layout {
  const count = (frame.readUInt32LE(8) - 8) / ENTRY_BYTES
  check(frame.toString('latin1', 0, 8) === 'AskeeIm1' && count <= 4 * MAX_FILES)
  // Several paths may name one file.
  const files = new Map<number, Required<LaidOutFile>>()
  const [parents, buildPath] = [[''], createPathBuilder()]
  for (let i = 0, entry = 8; i < count; i++, entry += ENTRY_BYTES) {
    const start = frame.readUInt32LE(entry)
    const name = buildPath(parents[i], frame.subarray(start, start + frame.readUInt16LE(entry + 4)))
    const at = Number(frame.readBigUInt64LE(entry + 8))
    const length = Number(frame.readBigUInt64LE(entry + 16))
    if (frame[entry + 6] !== FILE_ENTRY) {
      check(at === parents.length && at + length <= count)
      for (let child = 0; child < length; child++) parents.push(name)
    } else if (length > 0 && !files.has(at)) files.set(at, { name, at, size: length })
  }
  const ordered = [...files.values()].sort((a, b) => a.at - b.at)
  return afterFrame(frame, size, ordered)
}

/**
 * Measures the record of an output that begins with `head`. A trap may have truncated it.
 * @param left the bytes from the record's start to the output's end
 * @returns how many of its bytes belong to the frame, and how many after those to a file
 */
function measureRecord(head: Buffer, left: number): { kind: number; framed: number; content: number } {
  if (left < RECORD_HEAD_BYTES) return { kind: -1, framed: left, content: 0 }
  const [kind, length] = [head.readUInt8(0), RECORD_HEAD_BYTES + head.readUInt32LE(1)]
  if (kind === STDOUT || kind === STDERR)
    return { kind, framed: RECORD_HEAD_BYTES, content: Math.min(length, left) - RECORD_HEAD_BYTES }
  check(kind === FILE || (kind === EXIT && length === 9))
  if (length > left) return { kind: -1, framed: left, content: 0 }
  const framed = kind === EXIT ? length : 9 + head.readUInt32LE(RECORD_HEAD_BYTES)
  check(framed <= length)
  return { kind, framed, content: length - framed }
}

async function readOutputFrame(data: StoredBytes): Promise<Uint8Array | undefined> {
  let frame = Buffer.allocUnsafe(64)
  let length = 0
  for (let at = 0; at < data.size;) {
    const head = asBuffer(await data.read(at, 9))
    const record = orUndefined(() => measureRecord(head, data.size - at))
    if (record === undefined || length + record.framed > MAX_FRAME_BYTES) return undefined
    if (length + record.framed > frame.byteLength)
      frame = Buffer.concat([frame], 2 * (length + record.framed))
    frame.set(await data.read(at, record.framed), length)
    length += record.framed
    at += record.framed + record.content
  }
  return frame.subarray(0, length)
}

/**
 * Adds the exit code to the layout of an output without a frame, if its bytes are those of a WASI program that exited. The
 * signer chooses whether there is a frame, so the outcome must not depend on that.
 */
export async function withExitCode(layout: Layout, data: StoredBytes): Promise<Layout> {
  let exitCode: number | undefined
  for (let at = 0; at < data.size;) {
    const head = asBuffer(await data.read(at, 9))
    const record = orUndefined(() => measureRecord(head, data.size - at))
    if (record === undefined) return layout
    if (record.kind === EXIT) exitCode = head.readInt32LE(RECORD_HEAD_BYTES)
    at += record.framed + record.content
  }
  return exitCode === undefined ? layout : { ...layout, exitCode }
}

function parseOutput(frame: Buffer, size: number): Layout {
  function* records() {
    let from = 0
    for (let at = 0; at < size;) {
      const record = measureRecord(frame.subarray(from), size - at)
      at += record.framed
      yield { ...record, from, at }
      from += record.framed
      at += record.content
    }
    check(from === frame.byteLength)
  }
  const streams = [0, 0]
  const files: LaidOutFile[] = []
  let exitCode: number | null = null
  for (const { kind, from, at, framed, content } of records()) {
    if (kind === EXIT) exitCode = frame.readInt32LE(from + RECORD_HEAD_BYTES)
    else if (kind === FILE)
      files.push({ name: frame.toString('utf8', from + 9, from + framed), at, size: content })
    else if (kind > 0) streams[kind - 1] = (streams[kind - 1] as number) + content
    check(files.length + 2 <= MAX_FILES)
  }
  return {
    files: [...streams.map((length, i) => ({ name: i === 0 ? 'stdout' : 'stderr', size: length })), ...files],
    exitCode,
    *segments() {
      const offsets = [0, 0]
      let file = 2
      for (const { kind, from, framed, content } of records()) {
        yield { source: FRAME, offset: from, length: framed }
        if (kind === FILE) yield { source: file++, offset: 0, length: content }
        if (kind !== STDOUT && kind !== STDERR) continue
        const offset = offsets[kind - 1] as number
        yield { source: kind - 1, offset, length: content }
        offsets[kind - 1] = offset + content
      }
    },
  }
}
