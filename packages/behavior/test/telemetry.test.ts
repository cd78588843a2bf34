import {
  appendFileSync,
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { type BehavioralEvent, readFolder, type TelemetryFileState } from '../src/monitor/index.ts'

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
  return { types: events.map(({ type }) => type), events, damages }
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
