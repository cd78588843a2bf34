import { digestOf, type Fuel } from '@askee/core'
import { encodeProgramInput } from '@askee/wasi'
import { afterAll, expect, it } from 'vitest'
import { findSources, formatAnswers } from '../src/format/python.ts'
import { TABLE_HEADER } from '../src/format/summary.ts'
import { GeneratedFiles } from '../src/generated.ts'
import { verifyRecord } from '../src/index.ts'
import { ContentReader } from '../src/verify/content.ts'
import { RecordFiles } from '../src/verify/files.ts'
import { readManifest } from '../src/verify/integrity.ts'
import { WORDING } from '../src/wording/page.ts'
import { Bench, type Files, type Job, linesOf, recordOf, signBatches, signJob } from './support.ts'

const bench = new Bench()
afterAll(() => bench.stop())

const LAUNCHER = 'import os, sys\nexec(compile(open(__file__, "rb").read(), __file__, "exec"))'
const SOURCE = 'def work(n):\n    return n < 2 # </pre>'

function withLength(bytes: number, ...parts: Uint8Array[]): Buffer {
  const length = Buffer.alloc(bytes)
  length.writeUInt32LE(parts[0]?.byteLength ?? 0)
  return Buffer.concat([length, ...parts])
}

/** A message of `_guest/codec.py`. */
const message = (json: string, ...buffers: Uint8Array[]): Buffer =>
  withLength(8, Buffer.from(json), ...buffers)
const pickledText = (text: string): string => `\x8c${String.fromCharCode(text.length)}${text}\x94`
const exit = (code: number): Buffer => Buffer.of(0, 4, 0, 0, 0, code, 0, 0, 0)

/** The answers of an exception that carries a buffer, and then of these values. */
function answersOf(...values: Buffer[]): Buffer {
  const raised = ['dict', 'summary', 'ValueError: <b>', 'attributes', ['dict', 'args', ['bytes', 3]]]
  const outcomes = [raised, ...values.map(({ length }) => ['bytes', length])]
  const answers = outcomes.map((outcome) => ['tuple', outcome, '', ''])
  return message(JSON.stringify(['list', ...answers]), Buffer.alloc(3), ...values)
}

/** A job of one task, whose result was never computed. */
function jobOf(args: string[], output: Buffer, stdin = ''): Job {
  const module = Buffer.from('module')
  const files = [{ path: 'main.py', bytes: Buffer.from('print(1)') }]
  const input = encodeProgramInput({
    args,
    stdin: Buffer.from(stdin, 'latin1'),
    files,
    seed: new Uint8Array(8),
  })
  const result = { output, trap: null, fuel: 1n as Fuel }
  const signed = signJob(module, [digestOf(input)])
  const receipts = signBatches(signed, [
    { task: 0, input: digestOf(input), ...result, output: digestOf(output) },
  ])
  return { module, tasks: [{ name: '0', input, result }], signed, receipts }
}

const failing = jobOf(['job'], exit(3))
const answerFile = withLength(4, Buffer.from('.askee-answer'), answersOf(message('["list",1.0,NaN]')))
const calls = jobOf(
  ['python', '-c', LAUNCHER, '.askee/main.py'],
  Buffer.concat([Buffer.of(3), withLength(4, answerFile), exit(70)]),
  `\x80\x04(${pickledText(SOURCE)}${pickledText('study.py')}K\x02Nt`,
)
const script = jobOf(['python', '-c', LAUNCHER, 'main.py', 'a b'], exit(0))
const CASES = {
  function: () => recordOf(calls, { labels: { program: 'work()' } }),
  leftOut: () => recordOf(calls, { maxInputBytes: 10 }),
  script: () =>
    recordOf(script, { labels: { unsent: 2 }, authors: ['A', 'B'], thanked: 'C', license: 'MIT' }),
  confirmed: () => recordOf(script, { decidedBy: 'referee' }),
  referee: () => recordOf({ ...script, receipts: [] }, { decidedBy: 'referee' }),
  own: () =>
    recordOf({ ...script, receipts: script.receipts.slice(1) }, { decidedBy: 'own', assurance: 'adaptive' }),
  checker: () => recordOf(script, { decidedBy: 'checker', assurance: 'checked' }),
  majority: () => recordOf(script, { decidedBy: 'majority' }),
  lines: () =>
    recordOf(jobOf(['job'], Buffer.from(`a  b\r\n\n${'line\n'.repeat(60)}`)), { labels: { format: 'task' } }),
  unframed: () => recordOf(failing, { labels: { format: 'task' } }),
  tolerated: () => recordOf(failing, { labels: { okExit: [3] } }),
}

async function pageOf(name: keyof typeof CASES): Promise<string> {
  const files = await CASES[name]()
  expect((await verifyRecord(await bench.pack(files), { sample: 0 })).differences).toEqual([])
  return String(files.get('ro-crate-preview.html')).replaceAll('&#39;', "'")
}

it("CMP-24 the page shows a Python function's source and answers as text", async () => {
  const page = await pageOf('function')
  expect(page).toContain('<pre>def work(n):<br>    return n &#60; 2 # &#60;/pre&#62;</pre>')
  expect(page).toContain('<code>&#34;ValueError: &#60;b&#62;&#34;</code>')
  expect(page).toContain('<code>[1.0,{&#34;$float&#34;:&#34;NaN&#34;}]</code>')
  expect(page).toContain('failed: a call raised an exception')
  expect(await pageOf('leftOut')).toContain('No source text was found')
})

it('CMP-24 the page presents a Python script as the program, and folds the launcher away', async () => {
  const page = await pageOf('script')
  expect(page).toMatch(/Python script<\/dt><dd><a href="data\/\w+\/main.py">.*<code>python main.py 'a b'</s)
  expect(page).toContain('exec(compile')
  expect(page.replace(/<details>.*<\/details>/, '')).not.toContain('exec(compile')
})

it('CMP-24 the page counts the volunteers of a task that the referee also computed', async () => {
  expect(await pageOf('confirmed')).toContain("equal results from 2 volunteers and the researcher's computer")
  expect(await pageOf('referee')).toContain("computed on the researcher's computer alone")
})

it.each([
  ['unframed', 'failed: exit code 3'],
  ['tolerated', 'exit code 3 (accepted by the authors)'],
] as const)('CMP-24 a signer cannot show a failed exit as ok: %s', async (name, status) => {
  const page = await pageOf(name)
  expect(page).toContain(`>${status}<`)
  expect(page).toContain('0 of 1 task succeeded')
})

it("CMP-24 a short output of a job that states no format is not taken for a failed program's", async () => {
  const files = await recordOf(jobOf(['job'], Buffer.of(42)))
  expect(files.get('results/0.out')).toEqual(Buffer.of(42))
  expect(String(files.get('results.csv'))).toContain('\n0,ok,')
})

it.each([
  [
    '["dict","a",["tuple",9007199254740993,null],1,["int","-0x10"]]',
    '{"a": (9007199254740993, None), 1: -0x10}',
  ],
  ['["list",["bytes",1],["scalar",["array","|u1",["tuple"],["bytearray",1]]]]', '[<bytes>, 2]'],
  ['["array","|u1",["tuple",2,2],["bytearray",4]]', 'array([1, 2, 3, 4], shape=(2, 2))'],
  ['["array","<f8",["tuple",99],["bytearray",792]]', '<array>'],
  ['{"atom":5}', '<not shown>'],
  ['["list",'.repeat(40) + 1 + ']'.repeat(40), '<not shown>'],
])('CMP-24 formats the Python value %s', (json, text) => {
  expect(formatAnswers(answersOf(message(json, Buffer.of(1, 2, 3, 4))))[1]).toBe(text)
})

it('CMP-24 finds definitions whose file name repeats, and no other text', () => {
  const texts = [`${pickledText('f = lambda: 1')}h\x05K\x01`, `${pickledText('def item')}N`, '\x8c\xff', 'X']
  expect(findSources(Buffer.from(texts.join(''), 'latin1'))).toEqual(['f = lambda: 1'])
})

/** Generates the files of a record of one part again, as those of version 1. */
async function generateFirstVersion(files: Files): Promise<string> {
  using stored = await RecordFiles.open(await bench.pack(files))
  const contents = new ContentReader(stored, [])
  const generated = new GeneratedFiles(1)
  let table = TABLE_HEADER
  for (const line of linesOf(files)) {
    if (line.type === 'part')
      await generated.addPart(line, readManifest(line), await contents.open('module', line.module))
    if (line.type !== 'task') continue
    const output = line.result && (await contents.open('output', line.result.output))
    table += await generated.addTask(line, await contents.open('input', line.input), output)
  }
  const { wording: _, ...about } = {
    ...JSON.parse(String(files.get('record.json'))),
    version: 1,
    created: '',
  }
  return [generated.page(about), table, generated.metadata(about)].join()
}

// The verifier compares a page that states this release's wording. After a change, raise WORDING, and update both values.
it('CMP-24 OPS-7 the page and the metadata change only together with their wording', async () => {
  const records = await Array.fromAsync(Object.values(CASES), (create) => create())
  const texts = records.map((files) =>
    ['ro-crate-preview.html', 'ro-crate-metadata.json']
      .map((path) => files.get(path))
      .join()
      .replace(JSON.parse(String(files.get('record.json'))).created, ''),
  )
  expect([WORDING, digestOf(Buffer.from(texts.join())).slice(0, 16)]).toEqual([3, '042971748542740a'])
})

// Released records contain these bytes. Do not update a digest: see the README for how to change a generated file.
it.each(
  Object.entries({
    function: 'b038fd04d0f15852',
    leftOut: '9ddc15c548c40abf',
    script: '60374b1d0c626682',
    confirmed: '9423ae6e8601072a',
    referee: 'ef6dffe0528252bb',
    own: 'd3b3d68551eacb88',
    checker: 'e1b4a9dfc13c5c82',
    majority: '36a1bb0d6d3801d2',
    lines: '3f2748bd32cbe277',
    unframed: 'c46bfd744a07c2e0',
    tolerated: 'ccc5bb7ca901d944',
  }),
)('CMP-24 OPS-7 version 1 generates the same files as ever: %s', async (name, pinned) => {
  const generated = await generateFirstVersion(await CASES[name as keyof typeof CASES]())
  expect(digestOf(Buffer.from(generated)).slice(0, 16)).toBe(pinned)
})
