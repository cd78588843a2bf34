import type { Timestamp } from '@askee/core'
import { z } from 'zod'
import type { BehavioralEvent } from '../monitor/records.ts'
import { parseJsonRequest } from './access-log.ts'
import { isObject } from './content.ts'
import { requestToEvent } from './request.ts'
import { parseTimestamp } from './time.ts'

const MAX_NAME = 200
const name = z
  .union([z.string(), z.number()])
  .transform((value) => String(value).trim())
  .pipe(z.string().min(1).max(MAX_NAME))

const eventSchema = z.object({
  type: name,
  source: name.nullish(),
  timestamp: z.union([z.number(), z.string().max(64)]),
  data: z.unknown().optional(),
})

/** Matches event types that indicate failure, such as login_failed, http.error and access-denied. */
const FAILED_TYPE =
  /(?:^|[^a-z])(?:fail(?:ed|ure|s)?|errors?|denied|refused|rejected|blocked|exception|fatal)(?:[^a-z]|$)/i
const FAILED_WORD = /^(?:fail(?:ed|ure)?|error|denied|refused|rejected|blocked|critical|fatal)$/i
const FIRST_HTTP_ERROR = 400

/**
 * Parses a telemetry event, or an entry of a JSON access log. Field names are case-insensitive.
 * @param source the default if the event names none
 * @returns the event, or the reason why it is invalid
 */
export function parseEvent(value: unknown, source: string, now: Timestamp): BehavioralEvent | string {
  if (!isObject(value) || Array.isArray(value)) {
    return 'an event is an object like {"type":"login","source":"shop","timestamp":"2026-12-20T10:00:05Z"}'
  }
  const names = Object.keys(value).map((key) => key.toLowerCase())
  if (!names.includes('type') || !names.includes('timestamp')) {
    const request = parseJsonRequest(value)
    if (request !== undefined) return requestToEvent(request, source, now)
    if (!names.includes('type'))
      return 'it is neither a request with "time", "request" and "status", nor an event with a "type"'
  }
  const fields = Object.fromEntries(Object.entries(value).map(([key, item]) => [key.toLowerCase(), item]))
  const read = eventSchema.safeParse(fields)
  if (!read.success) {
    const field = String(read.error.issues[0]?.path[0] ?? 'type')
    return fields[field] === undefined || fields[field] === null
      ? `it has no "${field}"`
      : `its "${field}" is invalid: expected a string of at most ${field === 'timestamp' ? 64 : MAX_NAME} characters, or a number`
  }
  const { type, timestamp, data } = read.data
  const at = parseTimestamp(timestamp, now)
  if (typeof at === 'string') return at
  return { agent: read.data.source ?? source, type, at, failed: FAILED_TYPE.test(type) || hasFailed(data) }
}

/** Whether an event's `data` indicates a failure, by one of the conventions that are common among servers. */
function hasFailed(data: unknown): boolean {
  if (!isObject(data)) return false
  const { ok, success, status, level, outcome, result } = data
  return (
    ok === false ||
    success === false ||
    Number(status) >= FIRST_HTTP_ERROR ||
    [status, level, outcome, result].some((word) => typeof word === 'string' && FAILED_WORD.test(word))
  )
}
