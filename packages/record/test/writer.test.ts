/** What the writer publishes, and how it lists that. */
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import { CooperativeYield, digestOf } from '@askee/core'
import { MIB } from '@askee/core/units'
import { computeImageLayout, encodeProgramInput } from '@askee/wasi'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { canMountDisks, mountSmallDisk } from '../../../test/fixtures/small-disk.ts'
import { inMemory } from '../src/bytes.ts'
import { MAX_READ_BYTES } from '../src/format/plain/batch.ts'
import { describeVerification, listRecord, saveRecord, verifyRecord, writeRecord } from '../src/index.ts'
import { Contents } from '../src/inventory/contents.ts'
import { parseAuthor } from '../src/write/authors.ts'
import { ContentWriter, split } from '../src/write/content.ts'
import { shortenNames } from '../src/write/names.ts'
import { openParts, type Part } from '../src/write/parts.ts'
import { RemovedItems } from '../src/write/removed.ts'
import { createFunctionJob, recordOfFunction } from './function-job.ts'
import {
  Bench,
  type Files,
  type Job,
  linesOf,
  PORTS,
  recordOf,
  signJob,
  storeJob,
  unpack,
} from './support.ts'

const bench = new Bench()
let job: Job
beforeAll(async () => {
  job = await bench.run(['one', '/home/ada/two'])
})
afterAll(() => bench.stop())

const valuesOf = (files: Files) =>
  String(files.get('values.jsonl'))
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line))

it('CMP-25 a listing equals that of the saved record, with the mention of the home folder', async () => {
  const stored = storeJob(job, { thanked: 'Bo' })
  const listing = await listRecord(...stored)
  const path = join(bench.folder, 'listed.zip')
  expect(await saveRecord(await writeRecord(...stored), path, { home: '/home/ada' })).toEqual({
    ...listing,
    path,
  })
  expect(listing.homeFoundIn).toMatch(/^data\/\w+\/stdin$/)
  expect(listing.contents.map(({ kind, count }) => `${count} ${kind}`)).toEqual([
    '1 program',
    '4 inputs',
    '4 results',
    '2 volunteers',
    '4 receipts',
  ])
})

it('CMP-25 a small file in every input is listed as shared, and its versions in two parts are counted', async () => {
  const base = createFunctionJob([['0', [1]]])
  const storePart = (table: string, names: string[]) => {
    const tasks = names.map((name) => {
      const texts = { 'main.py': 'pass', 'table.csv': table, 'own.txt': name }
      const files = Object.entries(texts).map(([path, text]) => ({ path, bytes: Buffer.from(text) }))
      const args = [
        'python',
        '-c',
        '\nexec(compile(open(__file__, "rb").read(), __file__, "exec"))',
        'main.py',
      ]
      return {
        ...base.tasks[0]!,
        name,
        input: encodeProgramInput({ args, stdin: Buffer.of(), files, seed: new Uint8Array(8) }),
      }
    })
    return storeJob({
      ...base,
      tasks,
      signed: signJob(
        base.module,
        tasks.map(({ input }) => digestOf(input)),
      ),
    })
  }
  const parts = [storePart('old', ['a', 'b']), storePart('new', ['c', 'd'])] as const
  const requesterOf = (id: string) => parts[id === parts[0][1].id ? 0 : 1][0].requester
  const [components, recorded] = parts[0]
  const requester: typeof components.requester = {
    ...components.requester,
    evidence: (id) => requesterOf(id).evidence(id),
    taskNames: (id) => requesterOf(id).taskNames(id),
  }
  const campaigns = parts.flatMap(([, one]) => one.campaigns)
  const { contents, severalVersions } = await listRecord(
    { ...components, requester },
    { ...recorded, campaigns },
  )
  expect(severalVersions).toEqual([{ name: 'table.csv', count: 2 }])
  expect(contents.slice(1, 4).map(({ kind, count, entries }) => [kind, count, entries[0]?.name])).toEqual([
    ['code', 1, 'main.py'],
    ['shared', 2, 'table.csv'],
    ['inputs', 4, 'own.txt'],
  ])
})

it.each([
  [
    ['mnt/clinic/a.txt', 'scratch/b.txt'],
    ['a.txt', 'b.txt'],
  ],
  [
    ['study/one/x', 'study/two/x', 'x'],
    ['one/x', 'two/x', 'x'],
  ],
  [
    ['home/ada/x', 'mnt\\data\\x'],
    ['~/x', 'data/x'],
  ],
  [
    ['secret/x', 'secret/x'],
    ['x', 'x'],
  ],
])('CMP-25 the names %j keep only what tells them apart', (names, expected) => {
  expect(names.map(shortenNames(names, '/home/ada'))).toEqual(expected)
})

it('CMP-24 the check suggests no folder of inputs for a withheld batch', async () => {
  const path = await bench.pack(await recordOfFunction(['0,x1', [10, 99]]))
  const report = describeVerification(await verifyRecord(path, { sample: 'all' }))
  expect(report).toContain('Missing data: 1 task. The authors have withheld it')
  expect(report).not.toContain('--inputs')
})

it('CMP-25 a batch is withheld for a removed item, but not for one that was sent again', async () => {
  const again = await recordOfFunction(['0,x1,2', [10, 11, 12]], ['1', [11]])
  expect(valuesOf(again)).toEqual(
    [10, 11, 12].map((item, position) => ({ position, item, value: [item * item, `item ${item}`] })),
  )
  const removed = await recordOfFunction(['0,x1,2', [10, 99, 12]], ['1', [11]])
  expect(valuesOf(removed).map(({ item, unverified }) => [item, unverified])).toEqual([
    [10, true],
    [11, undefined],
    [12, true],
  ])
  expect([...removed.values()].join()).not.toContain('item 99')
  expect(String(removed.get('results.csv'))).toContain('"0,x1,2",withheld,')
  expect((await verifyRecord(await bench.pack(removed), { sample: 0 })).differences).toEqual([])
})

const pickleText = (text: string): string => `\x8c${String.fromCharCode(text.length)}${text}\x94`

it("CMP-25 a batch is withheld for a removed call that differs only in its method's object", async () => {
  const files = await recordOfFunction(['0,x1', [3, 3], ['kept', 'MARKER'].map(pickleText)])
  expect([...files.values()].join()).not.toContain('MARKER')
  // The function was corrected before the failed item was sent again.
  const again = await recordOfFunction(['0,x1', [3, 4], ['old', 'old'].map(pickleText)], ['1', [4]])
  expect(String(again.get('values.jsonl'))).not.toContain('unverified')
})

it('CMP-25 every function of a batch is listed, also after a large value', async () => {
  const large = `B\0\0\x05\0${'.'.repeat(0x50000)}`
  const definitions = Array.from(
    { length: 12 },
    (_, i) => `${pickleText(`def f${i}(): pass`)}${pickleText('main.py')}K\x01`,
  )
  const stored = storeJob(createFunctionJob([['0', [1], [`(${large}${definitions.join('')}t`]]]))
  const { contents } = await listRecord(...stored)
  expect(contents.find(({ kind }) => kind === 'code')?.count).toBe(12)
})

it('CMP-25 a shared value is left out if only replaced tasks refer to it', async () => {
  const [kept, removed] = ['a', 'b'].map((digit) => `.askee-${digit.repeat(64)}`) as [string, string]
  const base = createFunctionJob([['0', [1]]])
  const tasks = [kept, removed].map((name) => {
    // The kept task is too large to have plain values.
    const stdin = Buffer.alloc(name === kept ? MAX_READ_BYTES + 1 : 100)
    stdin.write(`\x80\x04((\x8c\x47${name}`, 'latin1')
    return {
      ...base.tasks[0]!,
      input: encodeProgramInput({ args: [], stdin, files: [], seed: new Uint8Array(8) }),
    }
  })
  const signed = signJob(
    base.module,
    tasks.map(({ input }) => digestOf(input)),
  )
  const [components, recorded] = storeJob({ ...base, tasks, signed }, { names: ['0', null] })
  const turn = new CooperativeYield(PORTS)
  const parts = await openParts(components, recorded, turn)
  const found = await RemovedItems.find(parts, turn)
  expect(await found.filesOf(parts[0] as Part, [kept, removed, 'table.csv'])).toEqual(new Set([removed]))
})

it('CMP-25 a part whose tasks were all replaced leaves only digests', async () => {
  const files = await recordOf(job, { names: [null, null] })
  expect([...files.keys()].filter((path) => /^(?:data|results)\//.test(path))).toEqual([])
  expect(linesOf(files)[0]).toHaveProperty('module', { sha256: digestOf(job.module) })
  expect((await verifyRecord(await bench.pack(files))).differences).toEqual([])
})

it("CMP-25 a script's packages are listed by name and version, apart from the runtime", async () => {
  const texts = {
    'usr/local/lib/askee-packages/pyyaml-6.0.dist-info/METADATA': 'Name: PyYAML\nVersion: 6.0\n',
    'usr/local/lib/askee-packages/pyyaml-6.0.dist-info/top_level.txt': 'yaml\n',
    'usr/local/lib/askee-packages/yaml/__init__.py': 'pass',
    'usr/local/lib/askee-packages/loose.py': '1',
    'usr/local/lib/python-stdlib.zip': 'library',
  }
  const { index, offsets, size } = computeImageLayout(
    Object.entries(texts).map(([path, text]) => ({ path, size: text.length })),
  )
  const image = Buffer.concat([index], size)
  for (const [i, text] of Object.values(texts).entries()) image.write(text, offsets[i]!)
  const writing = new ContentWriter(new Date(0)).content(
    'shared',
    digestOf(image),
    await split('shared', inMemory(image), true),
  )
  let step = await writing.next()
  while (!step.done) step = await writing.next()
  const [contents, absent] = [new Contents(), { content: { sha256: digestOf(image) }, layout: undefined }]
  await contents.addPart(absent, step.value)
  await contents.addTask({ type: 'task', name: '0', input: absent.content }, absent)
  expect(contents.list('main.py')).toMatchObject([
    {
      kind: 'packages',
      entries: [
        { name: 'PyYAML', version: '6.0', bytes: 35 },
        { name: 'loose', bytes: 1 },
      ],
    },
    { kind: 'runtime', count: 1 },
  ])
})

it("CMP-24 the metadata has the run's end, the software's version, ORCID iDs and folders that the archive has", async () => {
  const [components, recorded] = storeJob(job)
  const campaigns = recorded.campaigns.map((one) => ({ ...one, ended: 1000 }))
  const options = { authors: ['A. Name <0000-0002-1825-0097>', 'B'], license: 'CC0-1.0' }
  const archive = Buffer.concat(
    await Array.fromAsync(await writeRecord(components, { ...recorded, campaigns }, options)),
  )
  const graph: Record<string, unknown>[] = JSON.parse(
    String((await unpack([archive])).get('ro-crate-metadata.json')),
  )['@graph']
  const others = { license: { '@id': '#licenses-of-others' } }
  expect(graph).toEqual(
    expect.arrayContaining(
      [
        { '@id': './', author: [{ '@id': 'https://orcid.org/0000-0002-1825-0097' }, { '@id': '#author-2' }] },
        { '@type': 'CreateAction', endTime: '1970-01-01T00:00:01.000Z' },
        { '@id': 'data/', ...others },
        {
          url: expect.stringMatching(/program\.wasm$/),
          version: `sha256:${digestOf(job.module)}`,
          ...others,
        },
      ].map((entity) => expect.objectContaining(entity)),
    ),
  )
  // An entry's name is followed by the next header.
  for (const folder of ['results', 'data', 'index'])
    expect(archive.includes(`${folder}/PK\x03\x04`)).toBe(true)
})

it('CMP-24 an ORCID iD needs its check digit', () => {
  expect(parseAuthor('A (https://orcid.org/0000-0002-1694-233x)')).toEqual({
    name: 'A',
    orcid: '0000-0002-1694-233X',
  })
  expect(parseAuthor('A <a@example.org>')).toEqual({ name: 'A <a@example.org>', orcid: null })
  expect(() => parseAuthor('A 0000-0002-1825-0098')).toThrow('check digit')
})

it.skipIf(!canMountDisks)("CMP-24 saving leaves the disk's reserve (needs root on Linux)", async () => {
  const folder = join(bench.folder, 'small')
  const stored = storeJob(job)
  // The record would fit, but only into the reserve of 5 %.
  mountSmallDisk(folder, 100 * MIB).fill(5 * MIB + 1024)
  const before = readdirSync(folder)
  await expect(saveRecord(await writeRecord(...stored), join(folder, 'job.zip'))).rejects.toMatchObject({
    code: 'file/disk-full',
  })
  expect(readdirSync(folder)).toEqual(before)
})
