/** Parsers for the entries of nginx's and Apache's access logs. */
import { z } from 'zod'
import type { LoggedRequest } from './request.ts'

const MAX_NAME = 200
/** An IPv4 or IPv6 address, a host name, or nginx's `unix:`. */
const CLIENT = /^(?=.*[.:]|localhost$)[\w.:%-]{1,200}$/
const STATUS_AND_SIZE = /^" (\d{3}) (?:\d+|-)(?:\s|$)/
const MAX_STATUS_AND_SIZE = 32

/**
 * Parses a line of the common or combined log format, with or without a leading virtual host. Later fields are ignored.
 * `[HOST[:PORT]] CLIENT IDENT USER [TIME] "REQUEST" STATUS SIZE …`
 */
export function parseAccessLogLine(line: string): LoggedRequest | undefined {
  // The client chooses the user name, which may contain spaces and brackets, but no unescaped quote.
  const timeEnd = line.indexOf('] "')
  const timeStart = timeEnd < 0 ? -1 : line.lastIndexOf(' [', timeEnd)
  if (timeStart < 0) return undefined
  const requestEnd = findClosingQuote(line, timeEnd + 3)
  const status = STATUS_AND_SIZE.exec(line.slice(requestEnd, requestEnd + MAX_STATUS_AND_SIZE))?.[1]
  const [first = '', second = '', third, fourth] = line.slice(0, timeStart).split(' ', 4)
  // A proxy's list of clients is separated by commas.
  const hasSite = second !== '-' && fourth !== undefined && !first.endsWith(',')
  const client = (hasSite ? second : first).replace(/,$/, '')
  if (status === undefined || third === undefined || first.length > MAX_NAME || !CLIENT.test(client))
    return undefined
  const [method = '', target = ''] = line.slice(timeEnd + 3, requestEnd).split(/ +/, 2)
  return {
    site: hasSite ? toSiteName(first.replace(/:\d+$/, '')) : undefined,
    client,
    time: line.slice(timeStart + 2, timeEnd).slice(0, 64),
    method,
    target,
    status: Number(status),
  }
}

/** Returns the index of the next unescaped quote, or the line's length. Apache writes `\"`, and nginx `\x22`. */
function findClosingQuote(line: string, from: number): number {
  for (let at = from; at < line.length; at++) {
    if (line[at] === '"') return at
    if (line[at] === '\\') at++
  }
  return line.length
}

/** The name of nginx's default server is `_` or empty. */
function toSiteName(name: string | undefined): string | undefined {
  return name === '_' || name === '-' ? undefined : name || undefined
}

/**
 * The usual names of each field in JSON logs, in order of preference, in lower case and without punctuation. `host` is no
 * site name: it is the client's own Host header, so that a client could spread its requests over invented sites.
 */
const FIELD_NAMES = {
  time: ['timeiso8601', 'timelocal', 'time', 'timestamp', 'msec', 'ts', 'datetime', 'date'],
  status: ['status', 'statuscode', 'responsestatus', 'responsecode', 'response'],
  request: ['request', 'requestline', 'requesturi', 'uri', 'url', 'path'],
  method: ['requestmethod', 'method', 'httpmethod', 'verb'],
  query: ['query', 'querystring', 'args'],
  client: ['remoteaddr', 'remoteip', 'clientip', 'remotehost', 'client', 'ip'],
  site: ['servername'],
} as const

const jsonRequestSchema = z.object({
  time: z.union([z.number(), z.string().max(64)]),
  status: z.union([z.int().min(0).max(999), z.string().regex(/^\d{3}$/)]),
  request: z.string(),
  method: z.string().optional(),
  query: z.string().catch(''),
  client: z.string().min(1).max(MAX_NAME).catch('unknown'),
  site: z.string().max(MAX_NAME).catch(''),
})

/** Parses an entry of a JSON access log. It needs a time, a status, and a request line or a method and a path. */
export function parseJsonRequest(entry: Record<string, unknown>): LoggedRequest | undefined {
  const values = new Map(
    Object.entries(entry).map(([key, value]) => [key.toLowerCase().replace(/[@_.-]/g, ''), value]),
  )
  const fields = Object.entries(FIELD_NAMES).map(([field, names]) => [
    field,
    values.get(names.find((name) => values.has(name)) ?? ''),
  ])
  const parsed = jsonRequestSchema.safeParse(Object.fromEntries(fields))
  if (!parsed.success) return undefined
  const { time, status, request, query, client, site } = parsed.data
  const [method, target = ''] = request.startsWith('/')
    ? [parsed.data.method, request]
    : request.split(/ +/, 2)
  // Without the method, a login cannot be distinguished from a visit to its form.
  if (method === undefined) return undefined
  return {
    site: toSiteName(site),
    client,
    // Apache's %t includes brackets.
    time: typeof time === 'string' ? time.replace(/^\[|\]$/g, '') : time,
    method,
    target: target.includes('?') ? target : `${target}?${query.replace(/^\?/, '')}`,
    status: Number(status),
  }
}
