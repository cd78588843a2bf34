import { fileErrorReason, type Timestamp } from '@askee/core'
import { decodeText } from '@askee/core/text'
import { z } from 'zod'
import type { BehavioralEvent } from '../monitor/records.ts'
import { firstInvalidLineNumber, parseJsonDocument } from './content.ts'
import { parseEvent } from './event.ts'
import { type FileContent, readRange } from './file-content.ts'
import { type FileFormat, hashOf, isCompleteLine, parseLine } from './format.ts'
import { endOfLastLine } from './text.ts'

/** The read position in one file. */
export const telemetryFileStateSchema = z.object({
  path: z.string(),
  /** Hash of the first line, which identifies a log after it is renamed, copied or truncated. */
  id: z.string(),
  /** For a file of lines: the bytes and lines read so far. The bytes of a compressed file are counted after decompression. */
  position: z.int().min(0),
  lines: z.int().min(0),
  /** Hash of the bytes before `position`, which distinguishes logs that have the same first line. */
  tail: z.string().optional(),
  /** The number of invalid lines or entries so far. */
  invalid: z.int().min(0).optional(),
  /** For a file that is compressed or one JSON document: its size and modification time at the last read. */
  version: z.string(),
  /** For a JSON document: the time of its newest event, and the number of events with that time. */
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
  readonly content: FileContent
  readonly format: FileFormat
  /** The source name given to events that do not name their source. */
  readonly source: string
  readonly now: Timestamp
  readonly onEvent: (event: BehavioralEvent) => void
  readonly onError: (damage: ParseError) => void
}

const TAIL_BYTES = 1024
/** A longer line is treated as invalid. */
const MAX_LINE_BYTES = 4 * 1024 * 1024
/** Size limit for single-document files, which must be read whole. */
const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024

export function initialFileState(path: string, id: string): TelemetryFileState {
  return { path, id, position: 0, lines: 0, version: '', newest: 0, atNewest: 0 }
}

/** Compares a file with what was read of a log that has the same first line. */
export async function compareWithState(
  content: FileContent,
  { position, tail, version }: TelemetryFileState,
): Promise<'continues' | 'shorter' | 'differs'> {
  if (position === 0 || version === content.version) return 'continues'
  const bytes = await readTail(content, position)
  if (bytes.byteLength < Math.min(position, TAIL_BYTES)) return 'shorter'
  return tail === undefined || tail === hashOf(bytes) ? 'continues' : 'differs'
}

function readTail(content: FileContent, position: number): Promise<Uint8Array> {
  const length = Math.min(position, TAIL_BYTES)
  return readRange(content, position - length, length)
}

/** Reads the events that were added to a file since `state`, and returns the new state. */
export async function readNewEvents(
  reader: FileReader,
  state: TelemetryFileState,
): Promise<TelemetryFileState> {
  const { content, format } = reader
  const { version } = content
  if (version === state.version) return state
  if (format.kind !== 'json-document')
    return { ...(await readLines(reader, state)), version: content.isCompressed ? version : '' }
  const bytes = await readRange(content, 0, MAX_DOCUMENT_BYTES + 1)
  if (bytes.byteLength > MAX_DOCUMENT_BYTES) {
    reader.onError({ line: 0, why: 'it is too large to be read as a whole. Write one event per line' })
    return { ...state, version }
  }
  return { ...readNewEntries(reader, decodeText(bytes, format.encoding), state), version }
}

async function readLines(reader: FileReader, state: TelemetryFileState): Promise<TelemetryFileState> {
  const { content, format, source, now, onEvent, onError } = reader
  let { position, lines } = state
  const before = Math.min(position, TAIL_BYTES)
  /** The last bytes before `position`, followed by those that are not parsed yet. */
  let buffer: Uint8Array = new Uint8Array()
  let parsed = before
  const parse = (length: number): void => {
    const texts = decodeText(buffer.subarray(parsed, parsed + length), format.encoding).split('\n')
    for (const [i, text] of texts.entries()) {
      for (const event of parseLine(format.kind, text, source, now)) {
        if (typeof event === 'string') onError({ line: lines + i + 1, why: event })
        else onEvent(event)
      }
    }
    position += length
    lines += texts.length - 1
    buffer = buffer.subarray(Math.max(0, parsed + length - TAIL_BYTES))
    parsed = Math.min(parsed + length, TAIL_BYTES)
  }
  try {
    for await (const bytes of content.chunks(position - before)) {
      buffer = Buffer.concat([buffer, bytes])
      const pending = buffer.subarray(parsed)
      const end = endOfLastLine(pending, format.encoding)
      if (end > 0 || pending.byteLength >= MAX_LINE_BYTES) parse(end || MAX_LINE_BYTES)
    }
    // An incomplete last line is left for the next read.
    const rest = buffer.subarray(parsed)
    if (content.isCompressed || isCompleteLine(decodeText(rest, format.encoding))) parse(rest.byteLength)
  } catch (error) {
    // The position must be saved even so, or the events before the error would be counted again.
    onError({ line: 0, why: explainReadError(error) })
  }
  if (position === state.position) return state
  return { ...state, position, lines, tail: hashOf(buffer.subarray(0, parsed)) }
}

export function explainReadError(error: unknown): string {
  const isZlibError = String((error as NodeJS.ErrnoException).code).startsWith('Z_')
  return isZlibError ? 'its compressed data is damaged or incomplete' : fileErrorReason(error)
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
  // The whole document was parsed again, so its errors are counted anew.
  return { ...state, newest, atNewest, invalid: 0 }
}
