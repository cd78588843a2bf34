import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { digestOf, errorCode, type Fuel } from '@askee/core'
import { chooseCaseCount } from '@askee/core/testing'
import * as fc from 'fast-check'
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { dataPath } from '../src/format/paths.ts'
import { ValueLines } from '../src/format/plain/lines.ts'
import { describeVerification, verifyRecord } from '../src/index.ts'
import { recordOfFunction } from './function-job.ts'
import {
  Bench,
  type Files,
  inputOf,
  type Job,
  linesOf,
  OUTSIDER,
  RESEARCHER,
  recordOf,
  reseal,
  signJob,
  type Task,
  unpack,
  withLines,
} from './support.ts'

const WORDS = ['one', 'fails', 'traps', 'more']
const bench = new Bench()
let job: Job
let original: Files
let otherModule: Uint8Array

beforeAll(async () => {
  job = await bench.run(WORDS)
  original = await recordOf(job)
  otherModule = await bench.compile(4)
})
afterAll(() => bench.stop())

/** The tasks that a full check names, or undefined if it finds nothing. */
async function findTasks(files: Files, sample: 'all' | 0 = 'all'): Promise<string[] | undefined> {
  try {
    const { verdict, differences } = await verifyRecord(
      await bench.pack(files),
      { sample },
      { executor: bench.executor },
    )
    return verdict === 'different' ? differences.flatMap(({ task }) => task ?? []) : undefined
  } catch (error) {
    if (!errorCode(error)?.startsWith('record/')) throw error
    return []
  }
}

function flip(bytes: Uint8Array, position: number): Buffer {
  const copy = Buffer.from(bytes.byteLength === 0 ? [0] : bytes)
  copy[position % copy.byteLength]! ^= 1 << (position % 7)
  return copy
}

const check = (property: fc.Property<never>): Promise<void> =>
  fc.assert(property, { seed: 108, numRuns: chooseCaseCount(40, 1000) })
const position = fc.nat(1e6)
const anyTask = fc.nat(WORDS.length - 1)

it('CMP-24 passes the unchanged record, also if it is packed and signed again', async () => {
  expect(await findTasks(original)).toBeUndefined()
  expect(await findTasks(reseal(withLines(original, linesOf(original)), RESEARCHER))).toBeUndefined()
  expect(await findTasks(await recordOf({ ...job, receipts: [] }))).toBeUndefined()
})

it('CMP-24 catches a changed bit in any file, and a missing file', async () => {
  for (const [path, bytes] of original) {
    const task = WORDS.find((word) => path.startsWith(`results/${word}.`))
    const without = new Map([...original].filter(([other]) => other !== path))
    for (const changed of [new Map(original).set(path, flip(bytes, 7 * path.length)), without])
      expect(await findTasks(changed), path).toEqual(task ? [task] : expect.any(Array))
  }
})

it('CMP-24 OPS-7 catches those in a record of version 1 too', async () => {
  const released = await unpack([readFileSync(join(import.meta.dirname, 'released/version-1.crate.zip'))])
  for (const [path, bytes] of released) {
    const without = new Map([...released].filter(([other]) => other !== path))
    for (const changed of [new Map(released).set(path, flip(bytes, 7 * path.length)), without])
      expect(await findTasks(changed, 0), path).toBeDefined()
  }
})

it('CMP-24 names the task of a changed result or input, with recomputed digests and even with new signatures', async () => {
  const changes = {
    output: ({ result }: Task, at: number) => ({ result: { ...result, output: flip(result.output, at) } }),
    fuel: ({ result }: Task, at: number) => ({
      result: { ...result, fuel: (result.fuel + (at % 2 ? 1n : -1n)) as Fuel },
    }),
    trap: ({ result }: Task) => ({
      result: { ...result, trap: result.trap ? null : ('unreachable' as const) },
    }),
    input: ({ name }: Task, at: number) => ({ input: inputOf(`${name}${at}`) }),
  }
  const kinds = fc.constantFrom(...(Object.keys(changes) as (keyof typeof changes)[]))
  const property = fc.property(kinds, anyTask, position, fc.nat(2), async (kind, index, at, power) => {
    const tasks = job.tasks.map((task, i) => (i === index ? { ...task, ...changes[kind](task, at) } : task))
    // A forger with the researcher's key can also sign a new manifest, and leave out the receipts.
    const signed =
      power === 2
        ? signJob(
            job.module,
            tasks.map(({ input }) => digestOf(input)),
          )
        : job.signed
    const forged = await recordOf({ ...job, tasks, signed, receipts: power === 2 ? [] : job.receipts })
    if (power === 0) forged.set('record.sig', original.get('record.sig') as Buffer)
    expect(await findTasks(forged)).toEqual([WORDS[index]])
  })
  await check(property as never)
})

it('CMP-24 catches a result that contradicts its receipts, without a replay', async () => {
  const tasks = job.tasks.map((task, i) =>
    i === 0 ? { ...task, result: { ...task.result, output: flip(task.result.output, 6) } } : task,
  )
  const forged = await recordOf({ ...job, tasks })
  const receipts = linesOf(original).filter(({ type }) => type === 'receipts')
  const lines = linesOf(forged).map((line) =>
    line.type === 'task' ? { ...line, result: { ...line.result, receipts: 2, volunteers: 2 } } : line,
  )
  const path = await bench.pack(
    reseal(withLines(forged, lines.toSpliced(1, 0, ...(receipts as never[]))), RESEARCHER),
  )
  expect((await verifyRecord(path, { sample: 0 })).differences).toEqual([
    { task: 'one', problem: 'a volunteer signed another input or result' },
  ])
})

it('CMP-24 catches another program, also under a new manifest', async () => {
  expect(await findTasks(await recordOf({ ...job, module: otherModule }))).toBeDefined()
  const signed = signJob(
    otherModule,
    job.tasks.map(({ input }) => digestOf(input)),
  )
  expect(await findTasks(await recordOf({ ...job, module: otherModule, signed, receipts: [] }))).toEqual([
    'fails',
  ])
})

it('CMP-24 catches a changed receipt or list of tasks, with recomputed digests and even with a new signature', async () => {
  const lines = linesOf(original)
  const first = lines.findIndex(({ type }) => type === 'task')
  const changes = {
    receipt(i: number, at: number) {
      const line = lines[1 + (i % 2)] as { document: string }
      const document = flip(Buffer.from(line.document, 'base64'), at).toString('base64')
      return lines.with(1 + (i % 2), { type: 'receipts', document })
    },
    dropReceipt: (i: number) => lines.toSpliced(1 + (i % 2), 1),
    drop: (i: number) => lines.toSpliced(first + i, 1),
    repeat: (i: number) => [...lines, lines[first + i]],
    swap(i: number) {
      const [a, b] = [first + i, first + ((i + 1) % WORDS.length)]
      return lines.with(a, lines[b]!).with(b, lines[a]!)
    },
    rename: (i: number) => lines.with(first + i, { ...lines[first + i], name: 'other' } as never),
  }
  const kinds = fc.constantFrom(...(Object.keys(changes) as (keyof typeof changes)[]))
  const signers = fc.constantFrom(undefined, RESEARCHER, OUTSIDER)
  const property = fc.property(kinds, anyTask, position, signers, async (kind, index, at, signer) => {
    expect(await findTasks(reseal(withLines(original, changes[kind](index, at)), signer))).toBeDefined()
  })
  await check(property as never)
})

it.each(['results.csv', 'ro-crate-preview.html', 'ro-crate-metadata.json'])(
  'CMP-24 catches a signed %s that shows something else than the record holds',
  async (path) => {
    const files = reseal(new Map(original).set(path, flip(original.get(path) as Buffer, 200)), RESEARCHER)
    expect((await verifyRecord(await bench.pack(files), { sample: 0 })).differences).toEqual([
      { problem: `${path} does not show what the record holds` },
    ])
  },
)

it('CMP-24 catches an added file, and a key that is not the expected one', async () => {
  expect(await findTasks(new Map(original).set('results/five.out', Buffer.from('5')))).toEqual([])
  const path = await bench.pack(original)
  expect((await verifyRecord(path, { sample: 0, signer: RESEARCHER.id })).verdict).toBe('verified')
  expect((await verifyRecord(path, { sample: 0, signer: OUTSIDER.id })).verdict).toBe('different')
})

describe("a function's plain values", () => {
  const VALUES = 'values.jsonl'
  let record: Files
  let lines: string[]
  beforeAll(async () => {
    record = await recordOfFunction(['2', [9, 10]], ['0', [7, 8]])
    lines = String(record.get(VALUES)).split(/(?<=\n)/)
  })

  const check = async (files: Files) => verifyRecord(await bench.pack(files), { sample: 0 })
  /** Signs the record again, with the digest of its present values. */
  const resign = (files: Files, change: object = {}): Files => {
    const { generated } = JSON.parse(String(reseal(files).get('record.json')))
    const values = files.get(VALUES)
    return reseal(files, RESEARCHER, {
      generated: { ...generated, values: values && digestOf(values) },
      ...change,
    })
  }
  const withValues = (text: readonly string[]): Files =>
    new Map(record).set(VALUES, Buffer.from(text.join('')))

  it('CMP-24 pass unchanged, also if the record is signed again', async () => {
    expect(lines[0]).toBe('{"position":0,"item":7,"value":[49,"item 7"]}\n')
    const found = await check(resign(record))
    expect(found).toMatchObject({ verdict: 'verified', excerpts: 0, isPageCompared: true })
    expect(describeVerification(found)).toContain('its page, table and values.jsonl show what it holds')
  })

  it('CMP-24 cannot be changed, even by their signer, and even under another wording', async () => {
    const [first = '', second = '', ...rest] = lines
    const changes = [
      [first.replace('49', '50'), second, ...rest],
      [first.replace('"item":7', '"item":6'), second, ...rest],
      [first.replace('}', ',"unverified":true}'), second, ...rest],
      [second, first, ...rest],
      [first, first, ...rest],
      [second, ...rest],
      [...lines, '{"position":4,"item":1,"value":1}\n'],
      [...lines, '{"position":4,"item":1,"value":1}'],
      [],
    ]
    for (const changed of changes.map(withValues)) {
      expect((await check(changed)).differences).toEqual([{ problem: `${VALUES} was changed` }])
      for (const wording of [{}, { wording: 1e6 }])
        expect((await check(resign(changed, wording))).differences).toEqual([
          { problem: `${VALUES} does not show what the record holds` },
        ])
    }
  })

  it('CMP-24 cannot be dropped, or added to the record of a program', async () => {
    const without = new Map([...record].filter(([path]) => path !== VALUES))
    for (const files of [without, resign(without)])
      expect((await check(files)).differences).toEqual([{ problem: `${VALUES} is missing` }])
    const added = new Map(original).set(VALUES, Buffer.from(lines.join('')))
    for (const files of [added, resign(added)]) expect((await check(files)).verdict).toBe('different')
  })

  it('CMP-24 are derived only as far as their file reaches, whatever the names stand for', async () => {
    // Without a result, no path depends on the name.
    const change = { name: '0-9999', result: undefined }
    const renamed = linesOf(record).map((line) => (line.type === 'task' ? { ...line, ...change } : line))
    const derived = vi.spyOn(ValueLines.prototype, 'add')
    onTestFinished(() => derived.mockRestore())
    expect((await check(resign(withLines(record, renamed)))).verdict).toBe('different')
    expect(derived.mock.calls.length).toBeLessThan(10)
  })

  it.each([
    ['a value for a task without a result', { result: undefined }, '{"position":0,"item":7,"value":50'],
    ["another task's position", {}, '{"position":1,"item":7,"value":50'],
    ['a second position', {}, '{"position":0,"item":7,"value":50,"position":1'],
  ])('CMP-24 of a withheld batch cannot have %s', async (_, change, start) => {
    const files = await recordOfFunction(['0,x1', [7, 8]], ['1', [9]])
    const text = Buffer.from(`${start},"unverified":true}\n`)
    const file = { bytes: text.byteLength, sha256: digestOf(text), path: dataPath(digestOf(text), 'stdout') }
    const excerpt = { sha256: file.sha256, stored: { bytes: file.bytes, files: [file] } }
    const forged = linesOf(files).map((line, i) => (i === 1 ? { ...line, ...change, excerpt } : line))
    expect((await check(resign(withLines(files, forged).set(file.path, text)))).differences).toEqual([
      { task: '0,x1', problem: 'its plain values are not its own' },
    ])
  })

  it('CMP-24 of a withheld batch are signed, and reported as unverified', async () => {
    const withheld = await recordOfFunction(['0,x1', [7, 8]])
    const found = await check(withheld)
    expect(found).toMatchObject({ verdict: 'verified', excerpts: 1 })
    expect(describeVerification(found)).toMatch(/NOT REPLAYED.*\n- Not checked: the values of 1 task/)
    for (const [path, bytes] of withheld)
      if (bytes.includes('"unverified":true}'))
        expect((await check(new Map(withheld).set(path, flip(bytes, 30)))).verdict, path).toBe('different')
  })
})

it('CMP-24 checks a page of another wording by its digest, and says so', async () => {
  const PAGE = 'ro-crate-preview.html'
  const reworded = reseal(new Map(original).set(PAGE, Buffer.from('other words')), RESEARCHER, {
    wording: 1e6,
  })
  const found = await verifyRecord(await bench.pack(reworded), { sample: 0 })
  expect(found).toMatchObject({ verdict: 'verified', isPageCompared: false })
  expect(describeVerification(found)).toMatch(
    /NOT REPLAYED[^\n]*\n- Not checked: whether the page .*its table shows /s,
  )
  expect(await findTasks(new Map(reworded).set(PAGE, Buffer.from('changed')))).toEqual([])
  const table = flip(original.get('results.csv') as Buffer, 200)
  expect(await findTasks(reseal(new Map(reworded).set('results.csv', table), RESEARCHER))).toEqual([])
})
