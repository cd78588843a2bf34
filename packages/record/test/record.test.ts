import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { digestOf, type Fuel } from '@askee/core'
import { seededRandom } from '@askee/core/testing'
import { computeImageLayout, decodeProgramOutput } from '@askee/wasi'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { concatenated, inMemory } from '../src/bytes.ts'
import {
  describeVerification,
  saveRecord,
  type VerifyOptions,
  verifyRecord,
  writeRecord,
} from '../src/index.ts'
import { split } from '../src/write/content.ts'
import { listZipEntries } from '../src/zip/reader.ts'
import { ZipWriter } from '../src/zip/writer.ts'
import {
  Bench,
  type Files,
  inputOf,
  type Job,
  LIMITS,
  linesOf,
  RESEARCHER,
  recordOf,
  reseal,
  signJob,
  storeJob,
  unpack,
  withLines,
} from './support.ts'

const bench = new Bench()
let job: Job
let files: Files

beforeAll(async () => {
  job = await bench.run(['one', 'fails', 'traps', 'big', 'loops'])
  files = await recordOf(job)
})
afterAll(() => bench.stop())

const verify = async (record: Files | string, options: VerifyOptions = { sample: 'all' }) =>
  verifyRecord(typeof record === 'string' ? record : await bench.pack(record), options, {
    executor: bench.executor,
    random: seededRandom(1),
  })

describe('a record', () => {
  it('CMP-24 has the files of an output folder, and replays successes, failures and traps', async () => {
    expect([...files.keys()].filter((path) => path.startsWith('results/') && !path.endsWith('.err'))).toEqual(
      [
        'results/one.out',
        'results/fails.failed/stdout',
        'results/traps.failed/stdout',
        'results/big.out',
        'results/loops.failed/stdout',
      ],
    )
    expect(
      files.get('results/big.out')?.equals(decodeProgramOutput(job.tasks[3]!.result.output).stdout),
    ).toBe(true)
    expect(String(files.get('results.csv'))).toMatch(
      /\nfails,failed: exit code 3,3,fails,2 equal results,2,2,.*,job fails\n/,
    )
    expect(await verify(files)).toMatchObject({
      verdict: 'verified',
      signer: RESEARCHER.id,
      receipts: { verified: 10, withheld: 0, keys: 2 },
      replays: { chosen: 5, equal: 5 },
    })
    expect(await verify(bench.unpackTo('whole', files), { sample: 2 })).toMatchObject({
      verdict: 'verified',
      replays: { equal: 2 },
    })
  })

  it('CMP-24 names large inputs by digest, and replays them from a folder', async () => {
    const small = await recordOf(job, { maxInputBytes: 10 })
    expect([...small.keys()].filter((path) => path.endsWith('data.txt'))).toEqual([])
    expect(await verify(small)).toMatchObject({
      verdict: 'incomplete',
      incomplete: 5,
      replays: { missingData: 5 },
    })
    const supplied: Files = new Map([...files].filter(([path]) => path.endsWith('data.txt')))
    const inputs = [bench.unpackTo('supplied', supplied)]
    expect(await verify(small, { sample: 'all', inputs })).toMatchObject({
      verdict: 'verified',
      incomplete: 0,
    })
    const [path, bytes] = [...supplied][0]!
    bench.unpackTo('supplied', new Map([[path, Buffer.from(bytes).reverse()]]))
    expect(await verify(small, { sample: 'all', inputs })).toMatchObject({
      verdict: 'incomplete',
      replays: { missingData: 1 },
    })
  })

  it('CMP-24 verifies a table whose cells look like formulas', async () => {
    const cells = [`"x;'=1+1"`, '-inf']
    const tasks = ['x;=1+1', '-inf'].map((name) => ({ ...job.tasks[0]!, name }))
    const signed = signJob(
      job.module,
      tasks.map(({ input }) => digestOf(input)),
    )
    const files = await unpack(await writeRecord(...storeJob({ ...job, tasks, signed, receipts: [] })))
    for (const cell of cells) expect(String(files.get('results.csv'))).toContain(`\n${cell},`)
    const found = await verify(bench.unpackTo('cells', files), { sample: 0 })
    expect(found.verdict).toBe('verified')
  })

  it("CMP-24 keeps users' text as text in the page, the table, the paths and the terminal", async () => {
    const text = '<script>alert(1)</script>\x1b[2J\u202e'
    const names = [text, '../../up', '=1+1', 'CON', 'con', 'home/ada/secret', 'x'.repeat(300), 'con.out/in']
    const tasks = names.map((name) => ({ ...job.tasks[0]!, name }))
    const signed = signJob(
      job.module,
      tasks.map(({ input }) => digestOf(input)),
    )
    const odd = await recordOf(
      { ...job, tasks, signed, receipts: [] },
      { title: text, authors: [text], thanked: text },
    )
    expect(String(odd.get('ro-crate-preview.html'))).not.toMatch(
      /<script|\[2J\p{C}|\p{C}\[2J|home\/ada|https?:/u,
    )
    expect(String(odd.get('results.csv'))).toContain("\n'=1+1,")
    const found = await verify(bench.unpackTo('odd', odd), { sample: 0 })
    expect(found.verdict).toBe('verified')
    const report = describeVerification({
      ...found,
      verdict: 'different',
      differences: [{ task: `\n${text}`, problem: text }],
    })
    expect(report).not.toMatch(/[^\P{C}\n]|\n</u)
  })

  it('CMP-24 is saved only when it is complete, with a warning if its data names the home folder', async () => {
    const archive = readFileSync(await bench.pack(await recordOf(await bench.run(['/home/ada/x']))))
    const target = join(bench.unpackTo('saved', new Map([['other', Buffer.alloc(0)]])), 'job.zip')
    async function* stream(end = archive.byteLength): AsyncGenerator<Uint8Array> {
      const cut = archive.indexOf('home/ada') + 3
      yield* [archive.subarray(0, cut), archive.subarray(cut, end)]
    }
    await expect(saveRecord(stream(archive.byteLength - 1), target)).rejects.toMatchObject({
      code: 'record/invalid',
    })
    expect(readdirSync(join(target, '..'))).toEqual(['other'])
    expect((await saveRecord(stream(), target, { home: '/home/bo' })).warnings).toEqual([])
    expect((await saveRecord(stream(), target, { home: '/home/ada' })).warnings).toEqual([
      expect.stringMatching(/names your folder \/home\/ada, first in data\/\w+\/stdin.* use a relative path/),
    ])
  })

  it('CMP-24 splits shared data into its files', async () => {
    const listed = [
      { path: 'a/large', size: 2 ** 22 },
      { path: 'small', size: 3 },
      { path: 'twin', size: 3, sameAs: 1 },
    ]
    const { index, offsets, size } = computeImageLayout(listed.map((one) => ({ ...one, modified: 1e12 })))
    const { layout } = await split('shared', inMemory(Buffer.concat([index], size)), true)
    expect(layout.files).toEqual([
      { name: 'small', size: 3, at: offsets[1] },
      { name: 'a/large', size: 2 ** 22, at: offsets[0] },
    ])
  })

  it.each(readdirSync(join(import.meta.dirname, 'released')))(
    'CMP-24 OPS-7 the committed %s still verifies and replays',
    async (name) => {
      const found = await verify(join(import.meta.dirname, 'released', name))
      expect(found).toMatchObject({ verdict: 'verified', differences: [], incomplete: 0 })
      expect(Math.min(found.replays.equal, found.receipts.verified)).toBeGreaterThan(0)
    },
  )
})

describe('an untrusted record', () => {
  const refusal = { code: 'record/invalid' }

  it.each(['../up', '/root', 'a\\b', 'C:x', 'a//b', 'record.json'])(
    'CMP-24 is refused with the further entry %s',
    async (path) => {
      await expect(verify(await bench.pack([...files, [path, Buffer.from('x')]]))).rejects.toMatchObject(
        refusal,
      )
    },
  )

  it('CMP-24 is refused with a compressed, overlapping, renamed or linked entry', async () => {
    const archive = readFileSync(await bench.pack(files))
    const central = archive.lastIndexOf('PK\x01\x02')
    const patches = {
      method: [central + 10, 8],
      offset: [central + 42, 0],
      localName: [30, 0x7878],
      link: [central + 40, 0o120777],
    }
    for (const [name, [at, value]] of Object.entries(patches)) {
      const patched = Buffer.from(archive)
      patched.writeUInt16LE(value!, at)
      await expect(verify(bench.save(patched)), name).rejects.toMatchObject(refusal)
    }
  })

  it('CMP-24 may have the long task names of a continued Python job', async () => {
    const names = ['x1,3-1,7', `${'10,12,'.repeat(5400)}x2`, '0', 'x3,9', '4-2']
    const record = await recordOf({
      ...job,
      tasks: job.tasks.map((task, i) => ({ ...task, name: names[i]! })),
    })
    expect(record.has('results/x1,3-1,7.out')).toBe(true)
    expect(await verify(record, { sample: 0 })).toMatchObject({ verdict: 'verified', tasks: 5 })
  })

  it('CMP-24 is refused beyond the limits of its schema, and asks for an update if it is newer', async () => {
    const lines = linesOf(files).map((line) =>
      line.type === 'task' ? { ...line, name: 'x'.repeat(40_000) } : line,
    )
    await expect(verify(reseal(withLines(files, lines), RESEARCHER))).rejects.toMatchObject(refusal)
    await expect(verify(reseal(files, RESEARCHER, { version: 3 }))).rejects.toMatchObject({
      code: 'record/newer',
    })
  })

  it('CMP-24 cannot keep a replay running beyond its stated fuel, or beyond the time limit', async () => {
    const input = inputOf('loops')
    const fuel = (2n ** 62n) as Fuel
    const signed = signJob(job.module, [digestOf(input)], { ...LIMITS, fuel })
    const claim = (result: object) =>
      recordOf({
        ...job,
        signed,
        receipts: [],
        tasks: [{ name: 'loops', input, result: { ...job.tasks[0]!.result, ...result } }],
      })
    expect((await verify(await claim({}))).differences).toEqual([
      { task: 'loops', problem: 'its replay ends in another way' },
    ])
    expect(await verify(await claim({ fuel }), { timeMs: 200 })).toMatchObject({
      verdict: 'incomplete',
      replays: { outOfTime: 1 },
    })
  })
})

it('CMP-24 an archive may exceed 4 GiB', async () => {
  const zip = new ZipWriter(new Date(0))
  const size = 5 * 2 ** 30
  const heads = [
    await Array.fromAsync(zip.entry('large', size, 0, [])),
    await Array.fromAsync(zip.entry('last', 0, 0, [])),
  ]
  const [before, after] = [Buffer.concat(heads[0]!), Buffer.concat([...heads[1]!, ...zip.end()])]
  const zeros = { size, read: async (_: number, length: number) => new Uint8Array(length) }
  const sources = [inMemory(before), zeros, inMemory(after)]
  const archive = concatenated(sources.map((source) => ({ source, offset: 0, length: source.size })))
  expect(await Array.fromAsync(listZipEntries(archive))).toMatchObject([
    { path: 'large', offset: before.byteLength, size },
    { path: 'last', size: 0 },
  ])
})
