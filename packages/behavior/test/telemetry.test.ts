import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { expectToSurvive, mutationsOf } from '../../core/test/hostile-input.ts'
import { type BehavioralEvent, readFolder, type TelemetryFileState } from '../src/monitor/index.ts'
import { repeatVisit, toCombinedLog } from './access-logs.ts'

const NOW = Date.UTC(2027, 0, 1)
const AT = '2026-12-20T10:00:05Z'
const line = (type: string, timestamp: unknown = AT, more = {}): string =>
  JSON.stringify({ type, source: 'shop', timestamp, ...more })

let folder: string
let files: readonly TelemetryFileState[]

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'askee-telemetry-'))
  files = []
})
afterEach(() => rmSync(folder, { recursive: true, force: true }))

const path = (name: string): string => join(folder, name)

async function readNext() {
  const events: BehavioralEvent[] = []
  const read = await readFolder(folder, files, NOW, (event) => events.push(event))
  files = read.files
  const damages = read.damages.flatMap(({ file, first }) =>
    first.map((one) => `${file.slice(folder.length + 1)}:${one.line}: ${one.why}`),
  )
  const skipped = read.skipped.map(({ file, why }) => `${file.slice(folder.length + 1)}: ${why}`)
  return { ...read, types: events.map(({ type }) => type), events, damages, skipped }
}

describe('reading telemetry from a folder', () => {
  it('MON-4 resumes where the last read stopped', async () => {
    writeFileSync(path('a.jsonl'), `${line('one')}\n${line('two')}\n`)
    expect((await readNext()).types).toEqual(['one', 'two'])
    appendFileSync(path('a.jsonl'), `${line('three')}\n`)
    expect((await readNext()).types).toEqual(['three'])
    expect((await readNext()).types).toEqual([])
  })

  it('MON-4 reads an unterminated last line only once it is complete JSON', async () => {
    const [start, end] = [line('two').slice(0, 20), line('two').slice(20)]
    writeFileSync(path('a.jsonl'), `${line('one')}\n${start}`)
    expect((await readNext()).types).toEqual(['one'])
    appendFileSync(path('a.jsonl'), end)
    expect(await readNext()).toMatchObject({ types: ['two'], damages: [] })
    appendFileSync(path('a.jsonl'), `\n${line('three')}`)
    expect(await readNext()).toMatchObject({ types: ['three'], damages: [] })
  })

  it.each(['renamed', 'copied and truncated'])(
    'MON-4 neither misses nor repeats events when a log is %s',
    async (how) => {
      writeFileSync(path('a.jsonl'), `${line('one')}\n`)
      await readNext()
      appendFileSync(path('a.jsonl'), `${line('two')}\n`)
      if (how === 'renamed') renameSync(path('a.jsonl'), path('a.jsonl.1'))
      else copyFileSync(path('a.jsonl'), path('a.jsonl.1'))
      writeFileSync(path('a.jsonl'), `${line('three', '2026-12-20T10:01:00Z')}\n`)
      expect((await readNext()).types.sort()).toEqual(['three', 'two'])
      expect((await readNext()).types).toEqual([])
    },
  )

  it('MON-4 skips invalid events and reports their file and line', async () => {
    writeFileSync(
      path('a.jsonl'),
      `${line('one')}\n{"type":\n${line('two', 'soon')}\n{"type":"x"}\n7\n${line('three')}\n`,
    )
    writeFileSync(path('b.json'), `[\n  ${line('four')},\n  {"type": }\n]`)
    const { types, damages } = await readNext()
    expect(types).toEqual(['one', 'three'])
    expect(damages).toEqual([
      'a.jsonl:2: it is not JSON: Unexpected end of JSON input',
      'a.jsonl:3: the time is neither a date nor a Unix time since 2000. Write it like 2026-12-20T10:00:05Z',
      'a.jsonl:4: it has no "timestamp"',
      "b.json:3: it is not JSON: Unexpected token '}'",
    ])
  })

  it('MON-4 resumes after files and the folder are deleted', async () => {
    writeFileSync(path('a.jsonl'), `${line('one')}\n`)
    await readNext()
    rmSync(path('a.jsonl'))
    expect((await readNext()).types).toEqual([])
    rmSync(folder, { recursive: true })
    await expect(readNext()).rejects.toMatchObject({ code: 'file/missing' })
    mkdirSync(folder)
    writeFileSync(path('a.jsonl'), `${line('one')}\n${line('two')}\n`)
    expect((await readNext()).types).toEqual(['two'])
  })

  it('MON-4 counts each event once when a JSON array file is rewritten', async () => {
    const list = [line('one'), line('two'), line('three', '2026-12-20T10:01:00Z')]
    writeFileSync(path('a.json'), `[${list.slice(0, 1)}]`)
    expect((await readNext()).types).toEqual(['one'])
    writeFileSync(path('a.json'), `[${list}]`)
    expect((await readNext()).types).toEqual(['two', 'three'])
    expect((await readNext()).types).toEqual([])
  })

  const utf16 = (text: string, isBig = false): Buffer => {
    const bytes = Buffer.from(`\uFEFF${text}`, 'utf16le')
    return isBig ? bytes.swap16() : bytes
  }
  const two = `${line('Anmeldung für')}\n${line('two')}\n`
  it.each<[string, string, string | Buffer]>([
    ['a byte-order mark', 'a.jsonl', `\uFEFF${two}`],
    ['Windows line endings', 'a.jsonl', two.replaceAll('\n', '\r\n')],
    ['UTF-16', 'a.jsonl', utf16(two)],
    ['big-endian UTF-16', 'a.jsonl', utf16(two, true)],
    ['Windows-1252', 'a.jsonl', Buffer.from(two, 'latin1')],
    ['a list with one event per line', 'a.json', `[\n${two.trim().replace('\n', ',\n')}\n]\n`],
    ['an unterminated list', 'a.json', `[\n${two.trim().replace('\n', ',\n')},\n`],
    ['an object that holds the list', 'a.json', `{"site":"x","events":[${two.trim().replace('\n', ',')}]}`],
    [
      'an object that holds the list with one event per line',
      'a.json',
      `{\n  "site": "x",\n  "events": [\n${two.trim().replace('\n', ',\n')}\n  ]\n}\n`,
    ],
    ['lines in a .json file', 'a.json', two],
    [
      'fields in capitals',
      'a.jsonl',
      two.replaceAll('"type"', '"Type"').replaceAll('"timestamp"', '"TIMESTAMP"'),
    ],
  ])('MON-4 reads the same events with %s', async (_, name, content) => {
    writeFileSync(path(name), content)
    const { events, damages } = await readNext()
    expect(damages).toEqual([])
    expect(events).toEqual([
      { agent: 'shop', type: 'Anmeldung für', at: Date.parse(AT), failed: false },
      { agent: 'shop', type: 'two', at: Date.parse(AT), failed: false },
    ])
    expect((await readNext()).types).toEqual([])
  })

  it('MON-4 resumes in the middle of a UTF-16 file', async () => {
    writeFileSync(path('a.jsonl'), utf16(`${line('one')}\n`))
    await readNext()
    appendFileSync(path('a.jsonl'), Buffer.from(`${line('zweitens: \u0a0a')}\n`, 'utf16le'))
    expect(await readNext()).toMatchObject({ types: ['zweitens: \u0a0a'], damages: [] })
  })

  const seconds = Date.parse(AT) / 1000
  it.each<[unknown]>([
    [seconds],
    [seconds * 1000],
    [String(seconds)],
    [`${seconds}000000`],
    ['2026-12-20 10:00:05'],
    ['2026-12-20T11:00:05+0100'],
    ['2026/12/20 10:00:05'],
    ['20.12.2026 10:00:05'],
    ['12/20/2026 10:00:05'],
    ['Sun, 20 Dec 2026 10:00:05 GMT'],
    ['20/Dec/2026:12:00:05 +0200'],
  ])('MON-4 parses the time %s', async (time) => {
    writeFileSync(path('a.jsonl'), line('one', time))
    expect((await readNext()).events[0]?.at).toBe(Date.parse(AT))
  })

  it.each<[string, string]>([
    ['01/02/2026 10:00:05', 'can mean two different dates'],
    ['2026-02-30', 'neither a date'],
    ['2027-03-01', 'more than a day ahead'],
    ['12', 'neither a date'],
  ])('MON-4 rejects the time %s with a reason', async (time, why) => {
    writeFileSync(path('a.jsonl'), line('one', time))
    expect(await readNext()).toMatchObject({ types: [], damages: [expect.stringContaining(why)] })
  })

  it.each<[boolean, string, object]>([
    [true, 'login_failed', {}],
    [true, 'php.error', {}],
    [true, 'view', { data: { status: 404 } }],
    [true, 'login', { data: { success: false } }],
    [true, 'backup', { data: { level: 'ERROR' } }],
    [false, 'view', { data: { status: 200, ok: true } }],
    [false, 'terror_film_bought', {}],
  ])('MON-4 sets failed to %s for type %s with %j', async (failed, type, more) => {
    writeFileSync(path('a.jsonl'), line(type, AT, more))
    expect((await readNext()).events[0]?.failed).toBe(failed)
  })

  it('MON-4 uses the file name as the source of events that name none', async () => {
    mkdirSync(path('blog'))
    writeFileSync(path('blog/visits.jsonl'), `{"type":"view","timestamp":${seconds}}`)
    expect((await readNext()).events[0]?.agent).toBe('blog/visits')
  })
})

describe('reading access logs from a folder', () => {
  const START = Date.parse(AT)
  /** Entries whose times are the given range of seconds after `START`. */
  const log = (from: number, to: number): string =>
    toCombinedLog(repeatVisit(to - from, START + from * 1000, 1000))
  const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i)
  const readSeconds = async (): Promise<number[]> =>
    (await readNext()).events.map(({ at }) => (at - START) / 1000)

  it('MON-4 reads rotated and compressed files as one source, in time order', async () => {
    writeFileSync(path('access.log'), log(1500, 1600))
    writeFileSync(path('access.log.1'), `\uFEFF${log(1000, 1500).replaceAll('\n', '\r\n')}`)
    writeFileSync(path('access.log.2.gz'), gzipSync(log(1, 1000)))
    writeFileSync(path('access.log.10.gz'), gzipSync(log(0, 1)))
    const { events, damages, skipped } = await readNext()
    expect(events.map(({ agent, at }) => [agent, (at - START) / 1000])).toEqual(
      range(0, 1600).map((i) => ['access.log', i]),
    )
    expect([damages, skipped, await readSeconds()]).toEqual([[], [], []])
  })

  it('MON-4 reads each entry once, at whichever steps of a rotation it polls', async () => {
    const choices = fc.iterator(fc.boolean(), { minLength: Number.POSITIVE_INFINITY })
    const steps = fc.array(fc.tuple(fc.integer({ min: 1, max: 500 }), choices), { maxLength: 3 })
    const property = fc.property(steps, async (days) => {
      rmSync(folder, { recursive: true })
      mkdirSync(folder)
      files = []
      const seen: number[] = []
      let total = 0
      for (const [day, [count, polls]] of days.entries()) {
        const text = log(total, total + count)
        const [rotated, compressed] = [path('access.log.1'), path(`access.log.${9 - day}.gz`)]
        total += count
        for (const step of [
          () => writeFileSync(path('access.log'), text.slice(0, 1000)),
          () => appendFileSync(path('access.log'), text.slice(1000)),
          () => copyFileSync(path('access.log'), rotated),
          () => writeFileSync(path('access.log'), ''),
          () => writeFileSync(compressed, gzipSync(text).subarray(0, 500)),
          () => writeFileSync(compressed, gzipSync(text)),
          () => rmSync(rotated),
        ]) {
          step()
          if (polls.next().value) seen.push(...(await readSeconds()))
        }
      }
      expect([...seen, ...(await readSeconds())]).toEqual(range(0, total))
    })
    await fc.assert(property, { numRuns: chooseCaseCount(15, 500) })
  })

  it('MON-4 reads two sites whose logs begin with the same line', async () => {
    writeFileSync(path('blog.log'), log(0, 9))
    writeFileSync(path('shop.log'), log(0, 1) + log(20, 22))
    writeFileSync(path('wiki.log'), log(0, 1) + log(30, 50))
    expect(await readSeconds()).toEqual([...range(0, 9), 0, 20, 21, 0, ...range(30, 50)])
    expect(await readSeconds()).toEqual([])
  })

  it('MON-4 recognizes a format by the content, also if it changes within a file', async () => {
    const json = JSON.stringify({ time: AT, request: 'GET / HTTP/1.1', status: 200 })
    writeFileSync(path('a.json'), log(0, 1))
    writeFileSync(path('b'), gzipSync(`${line('event')}\n`))
    writeFileSync(path('c.log'), `${json}\n${log(5, 6)}`)
    expect(await readNext()).toMatchObject({
      types: ['POST wp-login.php', 'status 200', 'POST wp-login.php', 'event'],
      damages: [],
    })
  })

  it('MON-4 names each skipped file with its reason, at every read', async () => {
    writeFileSync(path('access.log'), log(0, 2))
    writeFileSync(path('access.log.bak'), log(0, 2))
    writeFileSync(path('access.log.3.bz2'), 'BZh91AY')
    writeFileSync(path('access.log.4.gz'), Buffer.of(0x1f, 0x8b, 1, 2, 3))
    writeFileSync(path('debug.log'), '[20-Dec-2026 10:00:05 UTC] PHP Notice: x\n')
    writeFileSync(path('docker.log'), '{"log":"a"}\n{"log":"b"}\n')
    writeFileSync(path('empty.log'), '')
    writeFileSync(path('error.log'), '2026/12/20 10:00:05 [error] 7#7: *1 open() failed\n')
    writeFileSync(path('notes.txt'), 'hello\n')
    symlinkSync(folder, path('loop'), 'junction')
    const skipped = [
      'access.log.3.bz2: it is compressed, but not with gzip',
      'access.log.4.gz: its compressed data is damaged or incomplete',
      'access.log.bak: it repeats the lines of access.log',
      'debug.log: it is an error log',
      'docker.log: its JSON has neither requests (time, request, status) nor events (type, timestamp)',
      'empty.log: it is empty',
      'error.log: it is an error log',
      'notes.txt: it is neither an access log in the common or combined format, nor JSON',
    ]
    expect(await readNext()).toMatchObject({ events: { length: 2 }, skipped })
    expect(await readNext()).toMatchObject({ events: [], skipped })
  })

  it('MON-4 reports an invalid line once, and then only its count', async () => {
    writeFileSync(path('access.log'), `rest of a line\n${log(0, 2)}`)
    expect((await readNext()).damages).toEqual([
      'access.log:1: it is not in the common or combined log format',
    ])
    expect(await readNext()).toMatchObject({ damages: [], earlierDamages: [{ count: 1 }] })
  })

  it('MON-4 resumes from a read position in an earlier format', async () => {
    writeFileSync(path('a.jsonl'), `${line('one')}\n`)
    await readNext()
    files = files.map(({ tail: _tail, invalid: _invalid, ...released }) => released)
    appendFileSync(path('a.jsonl'), `${line('two')}\n`)
    expect((await readNext()).types).toEqual(['two'])
  })

  it('MON-4 counts nothing twice in any mutation of a log', async () => {
    const inputs = mutationsOf(log(0, 3), gzipSync(log(0, 3)), `${line('one')}\n${line('two')}\n`)
    await expectToSurvive(inputs, chooseCaseCount(100, 3000), async (bytes) => {
      files = []
      writeFileSync(path('log'), bytes)
      await readNext()
      expect((await readNext()).events).toEqual([])
    })
  })
})
