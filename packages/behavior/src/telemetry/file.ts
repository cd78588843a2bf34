import { createHash } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import type { Timestamp } from '@askee/core'
import { decodeText, detectEncoding, type TextEncoding } from '@askee/core/text'
import { z } from 'zod'
import type { BehavioralEvent } from '../monitor/records.ts'
import { firstInvalidLineNumber, isJsonLines, parseJsonDocument, parseJsonLine } from './content.ts'
import { parseEvent } from './event.ts'
import { endOfLastLine } from './text.ts'

/** The read position in one file. */
export const telemetryFileStateSchema = z.object({
  path: z.string(),
  /** Hash of the first line, which identifies a log after it is renamed, copied or truncated. */
  id: z.string(),
  /** For JSON Lines: the bytes and lines read so far. */
  position: z.int().min(0),
  lines: z.int().min(0),
  /** For a file that is one JSON document: its size and modification time at the last read. */
  version: z.string(),
  /** For such a file: the time of its newest event, and the number of events with that time. */
  newest: z.number(),
  atNewest: z.int().min(0),
})
export type TelemetryFileState = z.output<typeof telemetryFileStateSchema>

/** A part of a file that is not a valid event. */
export interface ParseError {
  /** One-based line number, or 0 for the whole file. */
  readonly line: number
  readonly why: string
}

export interface FileReader {
  readonly path: string
  /** The source name given to events that do not name their source. */
  readonly source: string
  readonly now: Timestamp
  readonly onEvent: (event: BehavioralEvent) => void
  readonly onError: (damage: ParseError) => void
}

/** The file id shared by all files that hold one JSON document. Such files are distinguished by their path. */
export const JSON_DOCUMENT_FILE_ID = 'whole'
const HEAD_BYTES = 65_536
const ID_CHARACTERS = 4096
const CHUNK_BYTES = 4 * 1024 * 1024
/** Size limit for single-document files, which must be read whole. */
const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024

/** Reads the events added to a file since the last read. `known` returns the earlier read position for a file id. */
export async function readNewEvents(
  reader: FileReader,
  file: FileHandle,
  known: (id: string) => TelemetryFileState | undefined,
): Promise<TelemetryFileState | undefined> {
  const { size, mtimeMs } = await file.stat()
  const head = await readBytes(file, 0, Math.min(size, HEAD_BYTES))
  const encoding = detectEncoding(head)
  const start = decodeText(head.subarray(0, endOfLastLine(head, encoding) || head.byteLength), encoding)
  const first = /\S[^\r\n]*/.exec(start.replace(/^\uFEFF/, ''))?.[0].trimEnd()
  if (first === undefined) return undefined
  const isDocument = !isJsonLines(start)
  const id = isDocument ? JSON_DOCUMENT_FILE_ID : idOf(first)
  const fresh = { path: reader.path, id, position: 0, lines: 0, version: '', newest: 0, atNewest: 0 }
  const state = { ...(known(id) ?? fresh), path: reader.path }
  if (!isDocument) return readLines(reader, file, size < state.position ? fresh : state, encoding, size)
  const version = `${size} ${mtimeMs}`
  if (version === state.version) return state
  if (size > MAX_DOCUMENT_BYTES) {
    reader.onError({ line: 0, why: 'it is too large to be read as a whole. Write one event per line' })
    return { ...state, version }
  }
  return { ...readNewEntries(reader, decodeText(await readBytes(file, 0, size), encoding), state), version }
}

async function readLines(
  reader: FileReader,
  file: FileHandle,
  state: TelemetryFileState,
  encoding: TextEncoding,
  size: number,
): Promise<TelemetryFileState> {
  let { position, lines } = state
  while (position < size) {
    const bytes = await readBytes(file, position, Math.min(CHUNK_BYTES, size - position))
    if (bytes.byteLength === 0) break
    const isLast = position + bytes.byteLength >= size
    // A line longer than one chunk is treated as invalid.
    const end = endOfLastLine(bytes, encoding) || (isLast ? 0 : bytes.byteLength)
    const texts = decodeText(bytes.subarray(0, end), encoding).split('\n')
    for (const [i, text] of texts.entries()) takeLine(reader, text, lines + i + 1)
    position += end
    lines += texts.length - 1
    if (!isLast) continue
    const rest = decodeText(bytes.subarray(end), encoding)
    // Leave an incomplete last line for the next read.
    if (parseJsonLine(rest).why !== undefined) break
    takeLine(reader, rest, lines + 1)
    position += bytes.byteLength - end
  }
  return { ...state, position, lines }
}

function takeLine({ source, now, onEvent, onError }: FileReader, text: string, line: number): void {
  const { values, why } = parseJsonLine(text)
  for (const value of values) {
    const event = parseEvent(value, source, now)
    if (typeof event === 'string') onError({ line, why: event })
    else onEvent(event)
  }
  if (why !== undefined) onError({ line, why })
}

/** Reads the new events of a JSON document that is rewritten whenever it grows. Events from earlier reads are skipped. */
function readNewEntries(
  { source, now, onEvent, onError }: FileReader,
  text: string,
  state: TelemetryFileState,
): TelemetryFileState {
  const { values, why } = parseJsonDocument(text)
  if (why !== undefined) onError({ line: firstInvalidLineNumber(text), why })
  let { newest, atNewest } = state
  let counted = state.atNewest
  for (const [i, value] of values.entries()) {
    const event = parseEvent(value, source, now)
    if (typeof event === 'string') {
      onError({ line: 0, why: `entry ${i + 1}: ${event}` })
      continue
    }
    if (event.at < state.newest || (event.at === state.newest && counted-- > 0)) continue
    if (event.at > newest) [newest, atNewest] = [event.at, 0]
    if (event.at === newest) atNewest++
    onEvent(event)
  }
  return { ...state, newest, atNewest }
}

function idOf(line: string): string {
  return createHash('sha256').update(line.slice(0, ID_CHARACTERS)).digest('hex').slice(0, 32)
}

async function readBytes(file: FileHandle, position: number, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length)
  const { bytesRead } = await file.read(bytes, 0, length, position)
  return bytes.subarray(0, bytesRead)
}
