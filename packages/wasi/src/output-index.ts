import { errorCode } from '@askee/core'
import { badOutput, EXIT, FILE, fileOf, HEAD_BYTES, STDERR, STDOUT } from './output.ts'
import { extractReport, type TaskReport } from './report.ts'

/** How much of an output is read at a time. */
const WINDOW_BYTES = 1024 * 1024
/** How much of a record's payload is available with its header. It must hold a file's name. */
const LOOKAHEAD_BYTES = 64 * 1024

/** A stored output. */
export interface OutputSource {
  readonly size: number
  /** Resolves to `length` bytes, or to fewer at the end of the output. */
  read(offset: number, length: number): Promise<Uint8Array>
}

/** A stream or a file within an output. */
export interface OutputPart {
  readonly size: number
  read(): AsyncIterable<Uint8Array>
}

/** Like `ProgramOutput`, but the contents are read on demand. */
export interface ProgramOutputIndex {
  readonly stdout: OutputPart
  readonly stderr: OutputPart
  readonly files: readonly (OutputPart & { readonly path: string })[]
  readonly exitCode: number | null
  readonly report?: TaskReport | undefined
  /** Whether the output has more than one record's header. */
  readonly hasContent: boolean
}

interface OutputRecord {
  readonly kind: number
  /** The payload's range. It ends beyond the output if a trap has truncated the record. */
  readonly start: number
  readonly end: number
  /** The payload, or at least `LOOKAHEAD_BYTES` of it. */
  readonly head: Uint8Array
}

/**
 * Like `decodeProgramOutput`, for an output that may not fit into memory.
 * @throws AskeeError `wasi/output` if the output is malformed
 */
export async function indexProgramOutput(stored: OutputSource): Promise<ProgramOutputIndex> {
  const source = withLastWindow(stored)
  const streams = { [STDOUT]: { from: 0, to: 0, size: 0 }, [STDERR]: { from: 0, to: 0, size: 0 } }
  const files: ProgramOutputIndex['files'][number][] = []
  let exitCode: number | null = null
  for await (const records of readRecords(source, 0, source.size)) {
    for (const { kind, start, end, head } of records) {
      const isWhole = end <= source.size
      if (kind === STDOUT || kind === STDERR) {
        const stream = streams[kind]
        if (stream.size === 0) stream.from = start - HEAD_BYTES
        stream.to = Math.min(end, source.size)
        stream.size += stream.to - start
      } else if (kind === FILE) {
        if (!isWhole) continue
        const { path, bytes } = fileOf(head)
        files.push({ path, ...sliceOutput(source, start + head.byteLength - bytes.byteLength, end) })
      } else if (kind === EXIT && end - start === 4) {
        if (isWhole) exitCode = Buffer.from(head).readInt32LE()
      } else throw badOutput()
    }
  }
  const partOf = (kind: keyof typeof streams): OutputPart => {
    const { from, to, size } = streams[kind]
    return { size, read: () => readStream(source, kind, from, to) }
  }
  return {
    stdout: partOf(STDOUT),
    stderr: partOf(STDERR),
    ...extractReport(files, ({ size }) => size),
    exitCode,
    hasContent: source.size > HEAD_BYTES,
  }
}

/** Returns a byte range of an output, by default all of it. */
export function sliceOutput(source: OutputSource, start = 0, end = source.size): OutputPart {
  return {
    size: end - start,
    async *read() {
      for (let at = start; at < end; at += WINDOW_BYTES)
        yield await source.read(at, Math.min(WINDOW_BYTES, end - at))
    },
  }
}

/** Caches the last window, so that many small files do not each cost a read. */
function withLastWindow(source: OutputSource): OutputSource {
  let last: { readonly offset: number; readonly bytes: Uint8Array } = { offset: 0, bytes: new Uint8Array() }
  return {
    size: source.size,
    async read(offset, length) {
      const end = Math.min(offset + length, source.size)
      if (offset < last.offset || end > last.offset + last.bytes.byteLength)
        last = { offset, bytes: await source.read(offset, WINDOW_BYTES) }
      return last.bytes.subarray(offset - last.offset, end - last.offset)
    },
  }
}

/** Yields the records that begin in a range, in one batch for each window. */
async function* readRecords(source: OutputSource, from: number, to: number): AsyncGenerator<OutputRecord[]> {
  for (let at = from; at + HEAD_BYTES <= to;) {
    const offset = at
    const window = await source.read(offset, WINDOW_BYTES)
    const view = new DataView(window.buffer, window.byteOffset, window.byteLength)
    const records: OutputRecord[] = []
    while (at + HEAD_BYTES <= Math.min(to, offset + WINDOW_BYTES - LOOKAHEAD_BYTES)) {
      const start = at + HEAD_BYTES
      const end = start + view.getUint32(at - offset + 1, true)
      records.push({
        kind: view.getUint8(at - offset),
        start,
        end,
        head: window.subarray(start - offset, end - offset),
      })
      at = end
    }
    yield records
  }
}

async function* readStream(
  source: OutputSource,
  kind: number,
  from: number,
  to: number,
): AsyncGenerator<Uint8Array> {
  for await (const records of readRecords(source, from, to)) {
    const own = records.filter((record) => record.kind === kind)
    const last = own.at(-1)
    if (last === undefined) continue
    yield Buffer.concat(own.map(({ head }) => head))
    // Only a window's last record can reach beyond it.
    yield* sliceOutput(source, last.start + last.head.byteLength, Math.min(last.end, to)).read()
  }
}

/** Returns undefined if the output is not that of a WASI program. */
export async function tryIndexProgramOutput(source: OutputSource): Promise<ProgramOutputIndex | undefined> {
  try {
    return await indexProgramOutput(source)
  } catch (error) {
    if (errorCode(error) === 'wasi/output') return undefined
    throw error
  }
}
