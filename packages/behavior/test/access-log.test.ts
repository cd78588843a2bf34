import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { mutationsOf } from '../../core/test/hostile-input.ts'
import { parseAccessLogLine } from '../src/telemetry/access-log.ts'
import { isCompleteLine, parseLine } from '../src/telemetry/format.ts'
import { defaultSourceOf } from '../src/telemetry/listing.ts'
import { formatLogTime } from './access-logs.ts'

const NOW = Date.UTC(2027, 0, 1)
const AT = Date.UTC(2026, 11, 20, 10, 0, 5)
const TIME = '[20/Dec/2026:11:00:05 +0100]'
const LOGIN = `${TIME} "POST /wp-login.php HTTP/1.1" 200 2817`
const numRuns = chooseCaseCount(500, 20_000)
const parse = (line: string) => parseLine('access-log', line, 'file', NOW)

const FAILED_LOGINS: [format: string, line: string, site: string, address: string][] = [
  ['common', `192.0.2.7 - - ${LOGIN}`, 'file', '192.0.2.7'],
  ['combined', `192.0.2.7 - - ${LOGIN} "-" "curl/7.88.1"\r`, 'file', '192.0.2.7'],
  ["nginx's main", `2001:db8::7 - - ${LOGIN} "-" "curl" "203.0.113.1"`, 'file', '2001:db8::7'],
  ['vhost_combined', `blog.example:443 ::1 - - ${LOGIN} "-" "a \\"b\\""`, 'blog.example', '::1'],
  ['a host name and an empty user', `pc.example - "" ${LOGIN}`, 'file', 'pc.example'],
  ["a proxy's list of clients", `192.0.2.7, 10.0.0.1 - - ${LOGIN}`, 'file', '192.0.2.7'],
  [
    "nginx's JSON with a request line",
    '{"time":"2026-12-20T10:00:05+00:00","remote_addr":"::1","host":"any","request":"POST /wp-login.php HTTP/2.0","status":"200"}',
    'file',
    '::1',
  ],
  [
    "nginx's JSON with separate fields",
    `{"msec":"${AT / 1000}.000","server_name":"blog.example","request_method":"POST","request_uri":"/wp-login.php","status":200}`,
    'blog.example',
    'unknown',
  ],
  [
    "Apache's JSON",
    `{ "time":"${TIME}", "remoteIP":"::1", "request":"/wp-login.php", "query":"?a=b", "method":"POST", "status":"200", "userAgent":"\\xc3\\xa9\\v\\\\x" }`,
    'file',
    '::1',
  ],
]

/** Escapes a field as each server does. */
const escapeBytes = (text: string, unsafe: RegExp): string =>
  Buffer.from(text)
    .toString('latin1')
    .replace(unsafe, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, '0')}`)
const ESCAPES = [
  (text: string): string => escapeBytes(text, /[^ -~]|["\\]/g),
  (text: string): string => escapeBytes(text.replace(/["\\]/g, '\\$&'), /[^ -~]/g),
]

describe('the parser of access logs', () => {
  it.each(FAILED_LOGINS)('MON-4 reads a failed login in the format %s', (_, line, agent, address) => {
    const login = { script: 'wp-login.php', address, outcome: 'answered' }
    expect(parse(line)).toEqual([
      { agent, type: 'POST wp-login.php', at: AT, failed: true, request: { login } },
    ])
  })

  it.each(['', '-', '\\x16\\x03\\x01\\x02\\x00', 'GET /\\" 200 1 \\\\', '\\n'])(
    'MON-4 reads the entry of a client that sent "%s"',
    (request) => {
      expect(parse(`::1 - - ${TIME} "${request}" 400 - "-" "-"`)).toMatchObject([
        { type: 'status 400', failed: false },
      ])
    },
  )

  it.each<[string, number, string | undefined]>([
    ['POST //blog/WP-login.php/x?action=unknown', 200, 'answered'],
    ['POST http://blog.example/wp%2dlogin.php?action=register&action=login', 200, 'answered'],
    ['POST //xmlrpc.php', 200, 'answered'],
    ['POST /wp-login.php', 302, 'accepted'],
    ['POST /wp-login.php', 429, 'blocked'],
    ['POST /wp-login.php', 404, undefined],
    ['POST /wp-login.php', 301, undefined],
    ['GET /wp-login.php', 200, undefined],
    ['POST /wp-login.php?action=lostpassword', 200, undefined],
    ['POST /comment?next=/wp-login.php', 200, undefined],
    ['POST /xmlrpc.php?for=jetpack', 200, undefined],
  ])('MON-4 classifies %s with status %i as the login outcome %s', (request, status, outcome) => {
    expect(parse(`::1 - - ${TIME} "${request} HTTP/1.1" ${status} 0`)).toMatchObject([
      { request: { login: outcome === undefined ? null : { outcome } } },
    ])
  })

  it('MON-4 returns the true client, time and status, whatever the client sends', async () => {
    const pieces = fc.constantFrom('"', '\\', ' ', '] "', ' [', '" 302 0 "', `${TIME} `, '-', '\n', 'é')
    const text = fc.array(fc.oneof(pieces, fc.string())).map((parts) => parts.join(''))
    const entries = fc.record({
      site: fc.option(fc.domain().filter((name) => name.length < 100)),
      client: fc.oneof(fc.ipV4(), fc.ipV6()),
      time: fc.integer({ min: 0, max: NOW }).map(formatLogTime),
      status: fc.integer({ min: 100, max: 599 }),
      sent: fc.tuple(text, text, text, text),
      encode: fc.constantFrom(...ESCAPES),
    })
    const property = fc.property(entries, ({ site, client, time, status, sent, encode }) => {
      const [user, request, referrer, agent] = sent.map(encode)
      const line = `${client} - ${user || '-'} [${time}] "${request}" ${status} 0 "${referrer}" "${agent}"`
      const parsed = parseAccessLogLine(site === null ? line : `${site}:80 ${line}`)
      expect(parsed).toMatchObject({ site: site ?? undefined, client, time, status })
    })
    await fc.assert(property, { numRuns })
  })

  it('MON-4 returns a valid event or a reason for any mutation of an entry', async () => {
    const property = fc.property(mutationsOf(...FAILED_LOGINS.map(([, line]) => line)), (bytes) => {
      for (const event of parse(bytes.toString())) {
        if (typeof event === 'string') continue
        expect(Number.isFinite(event.at)).toBe(true)
        expect(event.agent).toMatch(/^.{1,200}$/s)
      }
    })
    await fc.assert(property, { numRuns })
  })

  // A quadratic step would exceed the test's timeout.
  it.each([' ', ' [', '] "', '\\', '" "', '%', '/wp-login.php', ','])(
    'MON-4 parses a megabyte of "%s" in any field',
    (piece) => {
      const long = piece.repeat(2 ** 20 / piece.length)
      for (const line of [`x${long}x`, `::1 - ${long} ${LOGIN}`, `::1 - - ${TIME} "POST /${long}" 200 0`]) {
        expect(parse(line)).toHaveLength(1)
        expect(isCompleteLine(`${line}x`)).toBe(false)
      }
    },
  )

  it.each([
    ['access.log.1', 'access.log'],
    ['access.log.14.gz', 'access.log'],
    ['access.log-20261220.gz', 'access.log'],
    ['access_log.2026-12-20', 'access_log'],
    ['access_log.1797760800', 'access_log'],
    ['blog/access-2026-12-20.log', 'blog/access.log'],
    ['access.2.log', 'access.log'],
    ['192.0.2.1.log.1', '192.0.2.1.log'],
    ['events.jsonl.2.gz', 'events'],
  ])('MON-4 assigns the file %s to the source %s', (name, source) => {
    expect(defaultSourceOf(name)).toBe(source)
  })
})
