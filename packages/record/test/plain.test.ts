/** The plain values of malformed and hostile data. test/e2e/python/record-values.test.ts has those of real Python values. */
import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { expect, it, vi } from 'vitest'
import { parsePositions } from '../src/format/plain/batch.ts'
import { type Data, node, unlessMalformed } from '../src/format/plain/data.ts'
import { JsonFormatter } from '../src/format/plain/json.ts'
import { ValueLines } from '../src/format/plain/lines.ts'
import { readMessage } from '../src/format/plain/message.ts'
import { readPickles } from '../src/format/plain/pickle.ts'
import { ValuesFile } from '../src/write/values-file.ts'

const RUNS = { seed: 25, numRuns: chooseCaseCount(1000, 50_000) }

const text = (value: string): string => `\x8c${String.fromCharCode(value.length)}${value}`
const global = (module: string, name: string): string => `${text(module)}${text(name)}\x93`
const DTYPE = `${global('numpy', 'dtype')}${text('i2')}\x85R(K\x03${text('<')}tb`
const ARRAY = `${global('numpy._core.multiarray', '_reconstruct')})R(K\x01K\x02\x85${DTYPE}\x89C\x04\x01\0\x02\0tb`
const PICKLE = `\x80\x04]\x94(${ARRAY}}\x94${text('a')}G?\xf8\0\0\0\0\0\0sh\x01\x8a\x01\xffe.`
const MESSAGE =
  '["dict","a",["array","<U1",["tuple",1],["bytearray",4]],["int","0x1"],["list",NaN,1e-07,"\\""]]'

function formatItem(pickled: string | Buffer): string | undefined {
  const bytes = typeof pickled === 'string' ? Buffer.from(pickled, 'latin1') : pickled
  return unlessMalformed(() => new JsonFormatter(1e6, new Map()).format(readPickles(bytes)[0] ?? null))
}

function toMessage(json: string): Buffer {
  const head = Buffer.alloc(8)
  head.writeUInt32LE(json.length)
  return Buffer.concat([head, Buffer.from(`${json}x\0\0\0`)])
}

const formatValue = (message: Buffer): string | undefined =>
  unlessMalformed(() => new JsonFormatter(1e6).format(readMessage(message)))

it.each([
  ['pickle', Buffer.from(PICKLE, 'latin1'), formatItem, '[[1,2],{"a":1.5},{"a":1.5},-1]'],
  ['message', toMessage(MESSAGE), formatValue, '{"$pairs":[["a",["x"]],[1,[{"$float":"NaN"},1e-7,"\\""]]]}'],
])('CMP-24 a damaged %s gives one line of JSON, or is refused', async (_, bytes, format, expected) => {
  expect(format(bytes)).toBe(expected)
  const byte = fc.oneof(fc.nat(255), fc.constantFrom(...bytes))
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(bytes.byteLength - 1), byte), { maxLength: 4 }), (changes) => {
      const copy = Buffer.from(bytes)
      for (const [at, value] of changes) copy[at] = value
      const json = format(copy) ?? 'null'
      JSON.parse(json)
      return !json.includes('\n')
    }),
    RUNS,
  )
})

it('CMP-24 a pickled call of a function is only named', () => {
  expect(formatItem(`${global('os', 'system')}${text('true')}\x85R.`)).toBe('{"$omitted":"os.system"}')
})

it('CMP-24 an instance of a subclass of float is not taken for a named tuple', () => {
  const create = (args: string) => formatItem(`${global('units', 'Meters')}(${args}t\x81.`)
  expect([create('G?\xf8\0\0\0\0\0\0'), create('K\x01K\x02')]).toEqual([
    '{"$omitted":"units.Meters"}',
    '[1,2]',
  ])
})

it('CMP-24 keys that have the same plain form both keep their values', () => {
  expect(formatValue(toMessage('["dict","a",1,["path","a"],2]'))).toBe('{"$pairs":[["a",1],["a",2]]}')
})

it('CMP-24 a few bytes cannot describe an endless or a huge value', () => {
  expect(formatItem(']\x94h\0a.')).toBe('[{"$omitted":"contains itself"}]')
  const doubling = Array.from({ length: 100 }, (_, i) => `h${String.fromCharCode(i)}\x86\x94`).join('')
  expect(formatItem(`N\x94${doubling}.`)).toContain('{"$omitted":"repeated"}')
  expect(formatItem(`N${'\x85'.repeat(100_000)}.`)).toContain('{"$omitted":"nested too deeply"}')
  const empty: Data = node('array', '<f8', node('tuple', 10n ** 15n, 0n), Buffer.alloc(0))
  expect(new JsonFormatter(1e5).format(empty)).toBe('{"$omitted":"too large"}')
  expect(parsePositions('0-999999999', 1)).toBeUndefined()
})

it('CMP-24 reading a large buffer counts against the budget, even if its text is short', () => {
  const padding = Buffer.alloc(10_000)
  const call = node('call', node('global', 'askee._codec', 'loads'), node('tuple', padding))
  const blank = node('array', '|S10000', node('tuple'), padding)
  for (const value of [call, blank]) {
    const copies = Array.from({ length: 100 }, () => ({ ...value }))
    expect(new JsonFormatter(1e5, new Map()).format(node('list', ...copies))).toBe('{"$omitted":"too large"}')
  }
})

it('CMP-24 nothing is formatted once the budget is spent', () => {
  const bytes = Buffer.alloc(1000)
  const encode = vi.spyOn(bytes, 'toString')
  const formatter = new JsonFormatter(100, new Map())
  for (let i = 0; i < 3; i++) expect(formatter.format(bytes)).toBe('{"$omitted":"too large"}')
  expect(encode).toHaveBeenCalledOnce()
})

it('CMP-24 tasks with interleaved positions are not derived again for each small window', async () => {
  const [taskCount, lineCount] = [20, 200]
  const file = new ValuesFile(1)
  let derived = 0
  for (let task = 0; task < taskCount; task++) {
    const calls = Array.from({ length: lineCount }, (_, i) => ({ position: i * taskCount + task, json: '1' }))
    file.beginTask(async function* () {
      for (const call of calls) {
        derived++
        yield call
      }
    })
    for (const call of calls) file.add(call)
  }
  expect(String(Buffer.concat(await Array.fromAsync(file.read())))).toBe('1\n'.repeat(taskCount * lineCount))
  expect(derived).toBeLessThan(10 * taskCount * lineCount)
})

it('CMP-24 the values are written and checked in the order of their positions, one window at a time', async () => {
  const tasks = [[7, 2, 5], [0, 1], [], [6, 4, 3]].map((positions) =>
    positions.map((position) => ({ position, json: `{"position":${position},"item":"ä"}` })),
  )
  const [file, expected] = [new ValuesFile(60), new ValueLines()]
  for (const calls of tasks) {
    file.beginTask(async function* () {
      yield* calls
    })
    for (const call of calls) for (const target of [file, expected]) target.add(call)
  }
  const windows = await Array.fromAsync(file.read())
  const lines = String(Buffer.concat(windows)).split(/(?<=\n)/)
  expect([windows.length, lines.map((line) => JSON.parse(line).position)]).toEqual([
    3,
    [0, 1, 2, 3, 4, 5, 6, 7],
  ])
  const matches = (changed: string[]) =>
    expected.matches([...Buffer.from(changed.join(''))].map((byte) => Buffer.of(byte)))
  expect(await matches(lines)).toBe(true)
  for (const changed of [lines.toReversed(), lines.slice(1), lines.with(1, lines[0]!), [...lines, '{}']])
    expect(await matches(changed)).toBe(false)
})
