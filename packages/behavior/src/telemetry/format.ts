/** Recognizes a file's format by its first bytes, and parses its lines. */
import { createHash } from 'node:crypto'
import type { Timestamp } from '@askee/core'
import { decodeText, detectEncoding, type TextEncoding } from '@askee/core/text'
import type { BehavioralEvent } from '../monitor/records.ts'
import { parseAccessLogLine } from './access-log.ts'
import { isJsonLines, parseJsonLine } from './content.ts'
import { parseEvent } from './event.ts'
import { type FileContent, readRange } from './file-content.ts'
import { requestToEvent } from './request.ts'
import { endOfLastLine } from './text.ts'

export interface FileFormat {
  readonly kind: 'access-log' | 'json-lines' | 'json-document'
  readonly encoding: TextEncoding
  /** Hash of the first line, which identifies a log after it is renamed, copied, compressed or truncated. */
  readonly id: string
  /** The time of the first event, or infinity if it is unknown. */
  readonly start: Timestamp
}

/** The file id shared by all files that hold one JSON document. Such files are distinguished by their path. */
export const JSON_DOCUMENT_FILE_ID = 'whole'
const HEAD_BYTES = 65_536
const ID_CHARACTERS = 4096

/** The first line of an error log of nginx, Apache or PHP. */
const ERROR_LOG =
  /^(?:\d{4}\/\d\d\/\d\d [\d:]{8} \[\w+\]|\[\w{3} \w{3} [ \d]\d [\d:.]+ \d{4}\] |\[\d\d-\w{3}-\d{4} [\d:]{8}[ \]])/
/** Formats that are common in log folders, by their first line, and why they are skipped. */
const OTHER_FORMATS: readonly (readonly [RegExp, string])[] = [
  [/^(?:BZh\d|ý7zXZ|\(µ\/ý)|^PK\p{Cc}/u, 'it is compressed, but not with gzip'],
  [ERROR_LOG, 'it is an error log'],
  [/^\{/, 'its JSON has neither requests (time, request, status) nor events (type, timestamp)'],
]

/**
 * @param isMeantAsJson whether the file's name promises JSON. Errors in such a file are reported by line
 * @returns the format, or the reason to skip the file
 */
export async function detectFormat(
  content: FileContent,
  isMeantAsJson: boolean,
  now: Timestamp,
): Promise<FileFormat | string> {
  const head = await readRange(content, 0, HEAD_BYTES)
  const encoding = detectEncoding(head)
  const text = decodeText(head.subarray(0, endOfLastLine(head, encoding) || head.byteLength), encoding)
  const first = /\S[^\r\n]*/.exec(text)?.[0].trimEnd()
  if (first === undefined) return 'it is empty'
  const lines = text.split('\n')
  const lineFormat = (kind: FileFormat['kind']): FileFormat => ({
    kind,
    encoding,
    id: hashOf(first.slice(0, ID_CHARACTERS)),
    start: findFirstTime(kind, lines, now),
  })
  const isJson = /^\s*(?:\[\s*)?\{/.test(text)
  if (lines.some((line) => parseAccessLogLine(line.trim()))) return lineFormat('access-log')
  if ((isMeantAsJson || lines.some((line) => line.startsWith('{'))) && isJsonLines(text)) {
    const format = lineFormat('json-lines')
    if (isMeantAsJson || Number.isFinite(format.start)) return format
  } else if (isMeantAsJson || (isJson && /"timestamp"\s*:/i.test(text))) {
    return { kind: 'json-document', encoding, id: JSON_DOCUMENT_FILE_ID, start: Number.POSITIVE_INFINITY }
  }
  const known = OTHER_FORMATS.find(([start]) => start.test(first))?.[1]
  return known ?? 'it is neither an access log in the common or combined format, nor JSON'
}

function findFirstTime(kind: FileFormat['kind'], lines: readonly string[], now: Timestamp): Timestamp {
  for (const line of lines) {
    for (const event of parseLine(kind, line, '', now)) if (typeof event !== 'string') return event.at
  }
  return Number.POSITIVE_INFINITY
}

/**
 * Returns a line's events, and a reason for each part that is invalid. Either kind of log may contain lines of the other,
 * because a server continues its file when its format is changed.
 */
export function parseLine(
  kind: FileFormat['kind'],
  text: string,
  source: string,
  now: Timestamp,
): (BehavioralEvent | string)[] {
  const line = text.trim()
  if (line === '') return []
  if (!line.startsWith('{')) {
    const request = parseAccessLogLine(line)
    if (request !== undefined) return [requestToEvent(request, source, now)]
    if (kind === 'access-log') return ['it is not in the common or combined log format']
  }
  const { values, why } = parseJsonLine(line)
  const events = values.map((value) => parseEvent(value, source, now))
  return why === undefined ? events : [...events, why]
}

/** Whether a last line without a line feed is complete: valid JSON, or an entry that ends with a referrer and a user agent. */
export function isCompleteLine(text: string): boolean {
  return parseJsonLine(text).why === undefined || /^[^{].*" "[^"]*"$/.test(text.trim())
}

export function hashOf(data: string | Uint8Array): string {
  return createHash('sha256').update(data).digest('hex').slice(0, 32)
}
