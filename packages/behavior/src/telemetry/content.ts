import { orUndefined } from '@askee/core'
import { parseJsonRequest } from './access-log.ts'

/** The JSON values parsed from some text, and the reason if parsing stopped early. */
export interface ParsedJsonValues {
  readonly values: readonly unknown[]
  readonly why?: string
}

export function parseJsonLine(text: string): ParsedJsonValues {
  const values: unknown[] = []
  // Classic Mac OS line endings are a lone carriage return.
  for (const part of text.split('\r')) {
    const line = part.replace(/^\uFEFF/, '').trim()
    if (line === '') continue
    const value = tryParse(line) ?? tryParse(toJsonEscapes(line.replace(/,$/, '')))
    if (value === undefined) return { values, why: syntaxErrorOf(line) }
    values.push(value)
  }
  return { values }
}

/** Converts the escapes `\xHH` and `\v`, which web servers write even into JSON. A client could otherwise hide its requests. */
function toJsonEscapes(line: string): string {
  return line.replace(/\\./g, (sequence) =>
    sequence === '\\x' ? '\\u00' : sequence === '\\v' ? '\\u000b' : sequence,
  )
}

/** Whether the text is JSON Lines rather than a single JSON document. */
export function isJsonLines(text: string): boolean {
  const bare = text.replace(/^\uFEFF/, '').trim()
  if (bare.startsWith('[')) return false
  // A multi-line document may contain an event on a line of its own.
  if (bare.includes('\n') && (tryParse(bare) !== undefined || isTruncated(bare))) return false
  const entries = bare.split('\n').flatMap((line) => (line.includes('{') ? parseJsonLine(line).values : []))
  // A single object with other fields may be a document that contains the list of events.
  return (
    (entries.length > 1 && /^\{.*\}\s*\n/.test(bare)) ||
    entries.some((entry) => hasEventField(entry) || isRequest(entry))
  )
}

function isRequest(value: unknown): boolean {
  return isObject(value) && parseJsonRequest(value) !== undefined
}

function hasEventField(value: unknown): boolean {
  return isObject(value) && Object.keys(value).some((name) => /^(?:type|timestamp)$/i.test(name))
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null
}

/** Parses a document: an array (possibly unterminated), a single event, or an object containing the array. */
export function parseJsonDocument(text: string): ParsedJsonValues {
  const bare = text.replace(/^\uFEFF/, '').replace(/,(\s*\]?\s*)$/, '$1')
  const document = tryParse(bare) ?? tryParse(`${bare}]`)
  if (document === undefined) return { values: [], why: syntaxErrorOf(bare) }
  if (Array.isArray(document)) return { values: document }
  const isWrapper = isObject(document) && !hasEventField(document)
  const list = isWrapper ? Object.values(document).find(Array.isArray) : undefined
  return { values: list ?? [document] }
}

/** Returns the line number of a document's first JSON syntax error, found by binary search over its prefixes. */
export function firstInvalidLineNumber(text: string): number {
  const ends = [...text.matchAll(/\n|$/g)].map(({ index }) => index)
  let [low, high] = [0, ends.length - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if (isTruncated(text.slice(0, ends[middle]).trimEnd())) low = middle + 1
    else high = middle
  }
  return low + 1
}

function isTruncated(text: string): boolean {
  const why = syntaxErrorOf(text)
  const position = /at position (\d+)/.exec(why)?.[1]
  return /end of JSON input|Unterminated/.test(why) || Number(position) >= text.length
}

function tryParse(text: string): unknown {
  return orUndefined(() => JSON.parse(text))
}

function syntaxErrorOf(text: string): string {
  try {
    JSON.parse(text)
    return ''
  } catch (error) {
    // Strip the source excerpt from V8's message: it can be long or span lines.
    const { message } = error as Error
    return `it is not JSON: ${message.replace(/, (?:\.{3})?"[\s\S]*$| \(line \d.*$/, '')}`
  }
}
