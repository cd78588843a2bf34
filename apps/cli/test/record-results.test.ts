import { spawn, spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { digestOf } from '@askee/core'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { recordOfFunction, recordOfValue } from '../../../packages/record/test/function-job.ts'
import { Bench, type Files, recordOf, signJob, type Task } from '../../../packages/record/test/support.ts'
import {
  ASKEE_BIN_PATH,
  askee,
  runAskeeInReusedProcess,
  waitForCommandExit,
} from '../../../test/fixtures/askee.ts'
import { MockAgent } from './mock-agent.ts'
import { ARGUMENT_PRINTER_PROGRAM } from './run-command.ts'

const bench = new Bench()
afterAll(() => bench.stop())
const job = await bench.run(['one', 'fails', 'more', 'sub/one'])
const program = await recordOf(job)
const RELEASED = join(import.meta.dirname, '../../../packages/record/test/released/version-1.crate.zip')

const hasPython = spawnSync('python3', ['-V']).status === 0

const at = (...names: string[]): string => join(bench.folder, ...names)
const read = (...names: string[]): string => readFileSync(at(...names), 'utf8')
const NO_AGENT = ['--data', at('no-agent')]

async function results(record: Files | string, ...options: string[]) {
  const path = typeof record === 'string' ? record : await bench.pack(record)
  return runAskeeInReusedProcess(['results', path, ...NO_AGENT, ...options])
}

function runPython(statement: string, record: string) {
  const env = {
    ...process.env,
    ASKEE_COMMAND: ASKEE_BIN_PATH,
    PYTHONPATH: join(import.meta.dirname, '../../../packages/python/src'),
    PYTHONDONTWRITEBYTECODE: '1',
  }
  return waitForCommandExit(
    spawn('python3', ['-c', `import askee, sys; ${statement}`, record], { cwd: bench.folder, env }),
  )
}

describe("the record of a program's job", () => {
  it('CMP-24 gives its table without an agent, and says that nothing was replayed', async () => {
    const { code, stdout, stderr } = await askee(['results', RELEASED, ...NO_AGENT])
    expect(stdout).toMatch(/text=absent +failed +exit code 3 .*\ntext=hamlet.txt +ok +2 be/)
    expect(stderr).toMatch(/Nothing was replayed.*3 of 4 tasks succeeded/s)
    expect(code).toBe(1)
  })

  it('CMP-24 gives the files of an output folder, one stream, and JSON', async () => {
    const folder = bench.unpackTo('unpacked', program)
    await results(folder, '--output-dir', at('out'))
    for (const name of ['one.out', 'sub/one.out', 'fails.failed/stdout'])
      expect(read('out', name)).toBe(read('unpacked/results', name))
    expect(read('out/results.csv')).toContain('\nfails,failed,3,0.005,fails.failed/stdout,exit code 3,\n')
    expect((await results(folder, '--stdout', 'one')).stdout).toBe(read('out/one.out'))
    expect((await results(folder, '--stderr', 'two')).code).toBe(6)
    expect(JSON.parse((await results(folder, '--json')).stdout)).toMatchObject({
      id: job.signed.id,
      record: { replayed: 0 },
      tasks: job.tasks.map(({ name, result }, index) => ({
        index,
        name,
        state: 'accepted',
        error: name === 'fails' ? 'exit code 3' : null,
        result: { output: Buffer.from(result.output).toString('hex'), fuel: String(result.fuel) },
      })),
    })
  })

  it('CMP-24 is refused before anything is written, if it was changed or has a misleading file', async () => {
    for (const [path, verdict] of [
      ['results/more.out', 'NOT VERIFIED'],
      ['results/two.out', 'UNSIGNED FILES'],
    ] as const) {
      const ended = await results(new Map(program).set(path, Buffer.from('x')), '--output-dir', at('refused'))
      expect(ended).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining(verdict) })
      expect(existsSync(at('refused'))).toBe(false)
    }
  })

  it("CMP-24 writes only inside the output folder, whatever its tasks' names are", async () => {
    const names = ['../up', '/root', 'same', 'SAME', 'x'.repeat(300), '\x1b[2J']
    const tasks = names.map((name) => ({ ...(job.tasks[0] as Task), name }))
    const signed = signJob(
      job.module,
      tasks.map(({ input }) => digestOf(input)),
    )
    const record = await recordOf({ ...job, tasks, signed, receipts: [] })
    const { code, stdout } = await results(record, '--output-dir', at('parent/out'))
    expect([code, readdirSync(at('parent'))]).toEqual([0, ['out']])
    const written = readdirSync(at('parent/out'), { recursive: true, encoding: 'utf8' })
    expect(written.filter((name) => name.endsWith('.out'))).toHaveLength(names.length)
    expect(stdout).not.toContain('\x1b')
  })
})

describe("the record of a function's job", () => {
  it('CMP-24 gives its items and values in order, with those of a withheld batch', async () => {
    const record = await recordOfFunction(['3-2', [10, 9]], ['0', [7]], ['x1,1', [5, 8]])
    const expected = [7, 8, 9, 10].map((item, i) =>
      expect.stringMatching(`^${i} +${item} +ok${i === 1 ? ' \\(unverified\\)' : ''} +\\[${item ** 2}, `),
    )
    for (const options of [[], ['--output-dir', at('values')]]) {
      const { code, stdout, stderr } = await results(record, ...options)
      expect([code, ...stdout.trimEnd().split('\n').slice(2)]).toEqual([0, ...expected])
      expect(stderr).toContain("The values of 1 task are only in plain form, and rest on the authors' word")
    }
    expect(JSON.parse(read('values/3.out'))).toEqual([100, 'item 10'])
    expect(read('values/values.jsonl')).toBe(String(record.get('values.jsonl')))
    const { tasks } = JSON.parse((await results(record, '--json')).stdout)
    expect(tasks).toMatchObject([
      { name: '0', calls: [{ position: 0, item: 7, value: [49, 'item 7'] }] },
      { name: 'x1,1', unverified: true, result: null, calls: [{ unverified: true }] },
      { name: '3-2', index: 2 },
    ])
  })

  it('CMP-24 says where the values are, if a stream is asked for', async () => {
    const record = await recordOfFunction(['0', [7, 8]])
    for (const task of ['0', '1'])
      expect((await results(record, '--stdout', task)).stderr).toContain('Use --output-dir FOLDER: N.out')
  })

  it('CMP-24 says once that the output folder simplifies values', async () => {
    const write = async (name: string, value: unknown) =>
      (await results(await recordOfValue(value), '--output-dir', at(name))).stderr.match(/Read values.jsonl/g)
    expect(await write('series', ['series', ['list', 'a'], null, ['list', 1]])).toHaveLength(1)
    expect(await write('list', ['list', 1])).toBeNull()
  })

  it.skipIf(!hasPython)(
    "CMP-24 points Python to the plain values if it lacks the authors' class",
    async () => {
      const record = await bench.pack(await recordOfValue(['object', '0:Fit', ['dict', 'a', 1]]))
      const { stdout, stderr } = await runPython(
        'print(askee.results(sys.argv[1], data=".")[0].error)',
        record,
      )
      expect(stdout, stderr).toMatch(/classes=\[Fit\].*values.jsonl/)
    },
  )

  it.skipIf(!hasPython)(
    'CMP-24 gives Python the real values, and the plain ones of a withheld batch',
    async () => {
      const record = await bench.pack(await recordOfFunction(['x1,1', [5, 8]], ['0', [7]]))
      const ended = await runPython(
        'print([(r.input, r.value) for r in askee.results(sys.argv[1], data=".")])',
        record,
      )
      expect(ended.stdout.trim(), ended.stderr).toBe("[(7, (49, 'item 7')), (8, [64, 'item 8'])]")
    },
  )

  it('CMP-24 is refused if its names stand for far more items than it has', async () => {
    expect(await results(await recordOfFunction(['99999999', [1]]))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('far more items'),
    })
  })
})

it('CMP-24 names that escape the limit on items give no calls', async () => {
  const record = await recordOfFunction(['0-9', [1]], ['other', [2]])
  const { tasks } = JSON.parse((await results(record, '--json')).stdout)
  expect(tasks.map(({ calls }: { calls?: unknown }) => calls)).toEqual([undefined, undefined])
})

it('CMP-24 a path that is no record stays the name of a job', async () => {
  const folder = bench.unpackTo('plain', new Map([['record.json', Buffer.from('{}')]]))
  expect((await results(folder)).code).toBe(3)
  expect(await results(at('typo.zip'))).toMatchObject({
    code: 3,
    stderr: expect.stringContaining('no record at'),
  })
  const deposit = bench.unpackTo('deposit', new Map([['job.crate.zip', Buffer.from('PK')]]))
  expect((await results(deposit)).stderr).toContain('it holds "job.crate.zip"')
})

it("CMP-24 a job's name comes before a record at that path", async () => {
  const agent = new MockAgent()
  await agent.listen(at('control.sock'))
  onTestFinished(() => agent.close())
  // The mock's jobs go by their purpose.
  bench.unpackTo('tests', program)
  const run = (...words: string[]) =>
    waitForCommandExit(
      spawn(process.execPath, [ASKEE_BIN_PATH, ...words, '--data', '.'], { cwd: bench.folder }),
    )
  await run('run', bench.save(ARGUMENT_PRINTER_PROGRAM), '--output-dir', 'of-job')
  expect((await run('results', 'tests')).stderr).toContain('1 of 1 task succeeded')
  expect((await run('results', './tests')).stderr).toContain('Nothing was replayed')
})
