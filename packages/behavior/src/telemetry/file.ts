import { createHash } from 'node:crypto'
import type { FileHandle } from 'node:fs/promises'
import type { Timestamp } from '@askee/core'
import { z } from 'zod'
import type { BehavioralEvent } from '../monitor/records.ts'
import { hasLines, readDocument, readLine, wrongLine } from './content.ts'
import { eventOf } from './event.ts'
import { type Encoding, encodingOf, endOfLines, textOf } from './text.ts'

/** How far a file was read. */
export const fileStateSchema = z.object({
  path: z.string(),
  /** Its first line, hashed: by this it is found again after it was renamed, copied or cut to nothing. */
  id: z.string(),
  /** With an event a line: bytes that were read, and line feeds in them. */
  position: z.int().min(0),
  lines: z.int().min(0),
  /** A document is read again as a whole: its version, the newest event, and how many have its time. */
  version: z.string(),
  newest: z.number(),
  atNewest: z.int().min(0),
})
export type FileState = z.output<typeof fileStateSchema>

/** What a file has that is no event. */
export interface Damage {
  /** From 1; 0 when it is the whole file. */
  readonly line: number
  readonly why: string
}

export interface FileReader {
  readonly path: string
  /** Whose events they are when they do not say. */
  readonly source: string
  readonly now: Timestamp
  readonly take: (event: BehavioralEvent) => void
  readonly refuse: (damage: Damage) => void
}

/** The id of a file that is read as a whole: only its path tells it from others. */
export const WHOLE = 'whole'
const HEAD_BYTES = 65_536
const ID_CHARACTERS = 4096
const CHUNK_BYTES = 4 * 1024 * 1024
/** Of a file that can only be read as a whole. */
const MAX_DOCUMENT_BYTES = 64 * 1024 * 1024

/**
 * Reads what is new in a file.
 * @param known finds how far the file with this id was read
 */
export async function readFile(
  reader: FileReader,
  file: FileHandle,
  known: (id: string) => FileState | undefined,
): Promise<FileState | undefined> {
  const { size, mtimeMs } = await file.stat()
  const head = await readBytes(file, 0, Math.min(size, HEAD_BYTES))
  const encoding = encodingOf(head)
  const start = textOf(head.subarray(0, endOfLines(head, encoding) || head.byteLength), encoding)
  const first = /\S[^\r\n]*/.exec(start.replace(/^\uFEFF/, ''))?.[0].trimEnd()
  if (first === undefined) return undefined
  const isDocument = !hasLines(start)
  const id = isDocument ? WHOLE : idOf(first)
  const fresh = { path: reader.path, id, position: 0, lines: 0, version: '', newest: 0, atNewest: 0 }
  const state = { ...(known(id) ?? fresh), path: reader.path }
  if (!isDocument) return readLines(reader, file, size < state.position ? fresh : state, encoding, size)
  const version = `${size} ${mtimeMs}`
  if (version === state.version) return state
  if (size > MAX_DOCUMENT_BYTES) {
    reader.refuse({ line: 0, why: 'it is too large to be read as a whole. Write one event per line' })
    return { ...state, version }
  }
  return { ...readWhole(reader, textOf(await readBytes(file, 0, size), encoding), state), version }
}

async function readLines(
  reader: FileReader,
  file: FileHandle,
  state: FileState,
  encoding: Encoding,
  size: number,
): Promise<FileState> {
  let { position, lines } = state
  while (position < size) {
    const bytes = await readBytes(file, position, Math.min(CHUNK_BYTES, size - position))
    if (bytes.byteLength === 0) break
    const isLast = position + bytes.byteLength >= size
    // A line that is longer than all that is read at once is none.
    const end = endOfLines(bytes, encoding) || (isLast ? 0 : bytes.byteLength)
    const texts = textOf(bytes.subarray(0, end), encoding).split('\n')
    for (const [i, text] of texts.entries()) takeLine(reader, text, lines + i + 1)
    position += end
    lines += texts.length - 1
    if (!isLast) continue
    const rest = textOf(bytes.subarray(end), encoding)
    // Half a line waits for its other half.
    if (readLine(rest).why !== undefined) break
    takeLine(reader, rest, lines + 1)
    position += bytes.byteLength - end
  }
  return { ...state, position, lines }
}

function takeLine({ source, now, take, refuse }: FileReader, text: string, line: number): void {
  const { values, why } = readLine(text)
  for (const value of values) {
    const event = eventOf(value, source, now)
    if (typeof event === 'string') refuse({ line, why: event })
    else take(event)
  }
  if (why !== undefined) refuse({ line, why })
}

/** A list that grows is written anew each time: what is not newer than the last time was counted then. */
function readWhole({ source, now, take, refuse }: FileReader, text: string, state: FileState): FileState {
  const { values, why } = readDocument(text)
  if (why !== undefined) refuse({ line: wrongLine(text), why })
  let { newest, atNewest } = state
  let counted = state.atNewest
  for (const [i, value] of values.entries()) {
    const event = eventOf(value, source, now)
    if (typeof event === 'string') {
      refuse({ line: 0, why: `entry ${i + 1}: ${event}` })
      continue
    }
    if (event.at < state.newest || (event.at === state.newest && counted-- > 0)) continue
    if (event.at > newest) [newest, atNewest] = [event.at, 0]
    if (event.at === newest) atNewest++
    take(event)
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
