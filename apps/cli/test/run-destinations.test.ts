import { existsSync, readdirSync, readFileSync, rmSync, statSync, utimesSync } from 'node:fs'
import { isAbsolute, relative } from 'node:path'
import { createControlClient } from '@askee/client'
import {
  DEFAULT_RUN_OPTIONS,
  listSentFiles,
  planJob,
  type RunOptions,
  runJobLocally,
  runJobOnMesh,
} from '@askee/jobs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { compileForWasi } from '../../../packages/wasi/test/programs/compile.ts'
import { encodeProgramOutput } from './mock-agent.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

it('CMP-9 --results writes the successful results, warns of outdated ones, and restores deleted ones', async () => {
  const { run, at, write, agent } = await createResearcherFixture({ 'a.in': '1', 'b.in': '2' })
  agent.answer = (stdin) => ({ output: encodeProgramOutput(stdin, Number(stdin === 'bad')) })
  const runAll = () => run(['a.in', 'b.in'], '--results', `${at('')}/sums/{/.}-{#}.txt`)
  expect((await runAll()).code).toBe(0)
  expect(readFileSync(at('sums/b-2.txt'), 'utf8')).toBe('2')
  write('b.in', 'bad')
  rmSync(at('sums/a-1.txt'))
  expect(await runAll()).toEqual({ code: 1, notes: expect.stringContaining('b-2.txt is not from this run') })
  expect([readFileSync(at('sums/a-1.txt'), 'utf8'), existsSync(at('sums/b-2.txt'))]).toEqual(['1', true])
})

it('CMP-9 --results removes a result that is withdrawn', async () => {
  const { run, at, agent } = await createResearcherFixture({ 'a.in': '1' })
  agent.later = [{ type: 'undecidable', index: 0, reason: 'test', withdrawn: true }]
  await run(['a.in'], '--results', `${at('')}/sums/{/}`)
  expect([existsSync(at('sums')), existsSync(at('sums/a.in'))]).toEqual([true, false])
})

it('CMP-9 --results leaves an earlier file while its task is unfinished', async () => {
  const { run, at, agent } = await createResearcherFixture({ 'a.in': '1', 'sums/a.in': 'earlier' })
  agent.isStalled = true
  await expect(run(['a.in'], '--results', `${at('')}/sums/{/}`)).rejects.toThrow()
  expect(readFileSync(at('sums/a.in'), 'utf8')).toBe('earlier')
})

it('CMP-9 --results refuses a file inside an input folder', async () => {
  const { run, at } = await createResearcherFixture({ 'sample/reads.txt': '1' })
  await expect(run(['sample'], '--results', `${at('')}/{/}/reads.txt`, '--', '{}')).rejects.toThrow(
    /is an input/,
  )
})

it.each([
  ['{name}{#}', /is no placeholder/],
  ['same.txt', /is named for several results/],
  ['{/}', /is an input of the job/],
  ['sums/{#}/', /must name a file/],
])('CMP-9 --results %s is refused before anything is sent', async (pattern, message) => {
  const { run, at, agent } = await createResearcherFixture({ 'a.in': '1', 'b.in': '2' })
  await expect(run(['a.in', 'b.in'], '--results', `${at('')}/${pattern}`)).rejects.toThrow(message)
  expect(agent.requests).toEqual([])
})

it('CMP-9 --results leaves unchanged files alone, for each of its patterns', async () => {
  const { run, at, write } = await createResearcherFixture({ 'a.in': '1', 'b.in': '2' })
  const runAll = () => run(['a.in', 'b.in'], '--results', `${at('')}/x/{/}`, '--results', `${at('')}/y/{/}`)
  const copies = ['x/a.in', 'y/a.in', 'x/b.in'].map(at)
  await runAll()
  for (const path of copies) utimesSync(path, 1, 1)
  write('b.in', '3')
  await runAll()
  expect(copies.map((path) => statSync(path).mtimeMs === 1000)).toEqual([true, true, false])
})

async function createJobFixture(table = 'n,out\n1,x/1.txt\n') {
  const fixture = await createResearcherFixture({ 'data/a.txt': '1', 'samples/a/reads': '2', 't.csv': table })
  const { at } = fixture
  const plan = (args: string[], options: Partial<RunOptions>) =>
    planJob(
      'p.wasm',
      args,
      { ...DEFAULT_RUN_OPTIONS, ...options },
      { emit() {}, root: at(''), usesStdio: false },
    )
  /** Runs a job, and returns the files that it has sent. */
  const send = async (args: string[], options: Partial<RunOptions>) => {
    const job = await plan(args, options)
    const sent = listSentFiles(job).map(({ source }) => source)
    expect(await runJobOnMesh(job, createControlClient(at('control.sock')))).toBe(true)
    return sent
  }
  return { ...fixture, plan, send }
}

it.each<[string, Partial<RunOptions>]>([
  ['{}', { each: ['samples/a'], results: '{}/result.txt', outputDir: 'out' }],
  ['{}', { each: ['samples/*'], results: '{}.txt' }],
  ['{}', { each: ['data/*.txt'], results: '{.}.res.txt' }],
  ['{}', { inputDir: ['data'], results: 'data/{#}.txt' }],
  ['{n}', { params: 't.csv', files: ['.'], results: '{n}.txt' }],
  ['{out}', { params: 't.csv', results: '{out}' }],
])('CMP-9 a repeated job does not send its own results: %s %o', async (word, options) => {
  const { send } = await createJobFixture()
  expect(await send([word], options)).toEqual(await send([word], options))
})

it('CMP-9 later jobs can read earlier results, even with the same pattern', async () => {
  const { send, at } = await createJobFixture()
  const round = (n: string) =>
    send(['{n}'], { sweep: [{ name: 'n', values: [n] }], files: ['data'], results: 'data/{n}' })
  await round('1')
  expect(await round('2')).toContain(at('data/1'))
  await send([], { each: ['data/a.txt'], results: '{}.next' })
  expect(await send([], { each: ['data/*.next'], results: '{}.next' })).toContain(at('data/a.txt.next'))
})

it('CMP-9 an earlier result that --files names is neither dropped nor overwritten', async () => {
  const { send } = await createJobFixture()
  await send([], { results: 'data/model' })
  await send([], { files: ['data/*'], results: 'data/model' })
  await expect(send([], { files: ['t.csv', 'data/model'], results: 'data/model' })).rejects.toThrow(
    /is an input/,
  )
})

it('CMP-9 an edited result among the inputs is not overwritten', async () => {
  const { send, write } = await createJobFixture()
  const options = { each: ['data/*'], results: '{}.res' }
  await send([], options)
  write('data/a.txt.res', 'edited')
  await expect(send([], options)).rejects.toThrow(/is an input/)
})

it.each<[string, Partial<RunOptions>]>([
  ['', { results: '{group}/{n}.txt' }],
  ['..', { results: './{group}/{n}.txt' }],
  ['../../..', { results: '{n}/sums/{group}/x.txt' }],
  ['..', { results: 'sums/{group}/{n}.txt' }],
  ['../sums2', { results: 'sums/{group}/{n}.txt' }],
  ['..', { return: ['fits/{group}/{n}.txt'] }],
])('CMP-9 the cell "%s" cannot lead out of %o', async (cell, options) => {
  const { plan } = await createJobFixture(`n,group\n1,${cell}\n`)
  await expect(plan(['{n}'], { params: 't.csv', ...options })).rejects.toThrow(/is outside the folder/)
})

it.each([
  ['{out}', (folder: string) => `${folder}/1.txt`],
  ['{out}/{n}.txt', () => '../sums'],
])('OPS-7 --results %s leads wherever its first value says, with a warning', async (results, cellFor) => {
  const { at, write } = await createResearcherFixture()
  write('job/t.csv', `n,out\n1,${cellFor(at('sums'))}\n`)
  const emit = vi.fn()
  const options = { ...DEFAULT_RUN_OPTIONS, params: 't.csv', results }
  const job = await planJob(at('p.wasm'), ['{n}'], options, { emit, root: at('job'), usesStdio: false })
  await runJobOnMesh(job, createControlClient(at('control.sock')))
  expect(existsSync(at('sums/1.txt'))).toBe(true)
  expect(emit).toHaveBeenCalledWith(expect.objectContaining({ type: 'warning', code: 'outside-folder' }))
})

/** A job in the folder `job`, whose table sends the results to `../sums`. */
async function createOutsideFixture(files: Record<string, string>) {
  const fixture = await createResearcherFixture({ 'job/t.csv': 'out\n../sums/a\n../sums/b\n', ...files })
  const { at, agent } = fixture
  /** Runs the job with a program that prints `text`, and returns the warnings. */
  const send = async (text: string, outputDir?: string) => {
    agent.answer = () => ({ output: encodeProgramOutput(text) })
    const emit = vi.fn()
    const options = {
      ...DEFAULT_RUN_OPTIONS,
      params: 't.csv',
      results: '{out}.txt',
      ...(outputDir !== undefined && { outputDir }),
    }
    const context = { emit, root: at('job'), usesStdio: false }
    const job = await planJob(at('p.wasm'), [text], options, context)
    expect(await runJobOnMesh(job, createControlClient(at('control.sock')))).toBe(true)
    return JSON.stringify(emit.mock.calls.filter(([{ type }]) => type === 'warning'))
  }
  const sums = () =>
    Object.fromEntries(
      readdirSync(at('sums')).map((name) => [name, readFileSync(at(`sums/${name}`), 'utf8')]),
    )
  return { ...fixture, send, sums }
}

it("OPS-7 a cell cannot overwrite the user's file outside the working directory", async () => {
  const { send, sums, agent } = await createOutsideFixture({ 'sums/b.txt': 'mine' })
  await expect(send('1', 'out')).rejects.toThrow(/: \.\.\/sums\/b\.txt\. .*move or delete/)
  expect([agent.requests, sums()]).toEqual([[], { 'b.txt': 'mine' }])
})

it.each([true, false])(
  'OPS-7 a cell that names an existing file is refused (literal: %s)',
  async (literal) => {
    const { at } = await createResearcherFixture({
      'job/t.csv': 'n,out\n1,../notes.txt\n',
      'notes.txt': 'mine',
    })
    const options = { ...DEFAULT_RUN_OPTIONS, params: 't.csv', results: '{out}', outputDir: 'out', literal }
    const context = { emit() {}, root: at('job'), usesStdio: false }
    await expect(planJob(at('p.wasm'), ['{n}'], options, context)).rejects.toThrow(
      /notes\.txt.*move or delete/,
    )
  },
)

it('OPS-7 reruns replace their results outside the working directory, until the user edits one', async () => {
  const { send, sums, write } = await createOutsideFixture({})
  expect(await send('1', 'out')).toContain('../sums/a.txt, ../sums/b.txt')
  write('job/t.csv', 'out\n../sums/a\n../sums/b\n../sums/c\n')
  await send('2', 'out')
  await send('3', 'new')
  await send('4')
  expect(sums()).toEqual({ 'a.txt': '4', 'b.txt': '4', 'c.txt': '4' })
  write('sums/b.txt', 'edited')
  await expect(send('5', 'out')).rejects.toThrow('b.txt')
})

it.each([undefined, 'old'])(
  'OPS-7 an outside file of unknown origin is kept if it differs (output folder: %s)',
  async (outputDir) => {
    const earlier = { 'sums/a.txt': '1', 'sums/b.txt': 'b', 'sums/b.txt.~1~': 'first', 'sums/c.txt': 'c' }
    const { send, sums, write } = await createOutsideFixture({ 'job/old/earlier.out': '', ...earlier })
    expect(await send('1', outputDir)).toMatch(/kept as [^"]+b\.txt\.~2~/)
    write('job/t.csv', 'out\n../sums/a\n../sums/b\n../sums/c\n')
    await send('1', outputDir)
    expect(sums()).toEqual({
      'a.txt': '1',
      'b.txt': '1',
      'b.txt.~1~': 'first',
      'b.txt.~2~': 'b',
      'c.txt': '1',
      'c.txt.~1~': 'c',
    })
  },
)

it('CMP-9 --results writes beside an input that is outside the working directory', async () => {
  const { run, at } = await createResearcherFixture({ 'a.in': '1' })
  await run(['a.in'], '--results', '{.}.res')
  expect(readFileSync(at('a.res'), 'utf8')).toBe('1')
})

it.each([
  ['{}.out', 'a.in.out'],
  ['./{.}.out', 'a.out'],
  ['{//}/sums/{/.}', 'sums/a'],
])('CMP-9 --results %s works with an absolute input', async (pattern, path) => {
  const { run, at } = await createResearcherFixture({ 'a.in': '1' })
  const running = run(['a.in'], '--results', pattern)
  // On Windows, no path that begins with `./` leads to another drive.
  if (pattern.startsWith('./') && isAbsolute(relative('.', at(path))))
    return expect(running).rejects.toThrow('is outside the folder')
  await running
  expect(readFileSync(at(path), 'utf8')).toBe('1')
})

it('CMP-9 --results refuses names that differ only in case on macOS', async () => {
  const { plan } = await createJobFixture('n\nx\nX\n')
  const platform = vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin')
  onTestFinished(() => platform.mockRestore())
  await expect(plan(['{n}'], { params: 't.csv', results: '{n}.txt' })).rejects.toThrow(/several results/)
})

const writer = compileForWasi('write.c')

it.skipIf(writer === undefined)(
  'CMP-9 a program writes into the folders of its arguments, and --return copies only the named files',
  async () => {
    const { at, write } = await createResearcherFixture({ 'data/shared.txt': 'x'.repeat(100_000) })
    write('write.wasm', writer as Uint8Array)
    const run = async (args: string[], options: Partial<RunOptions>) => {
      const all = {
        ...DEFAULT_RUN_OPTIONS,
        sweep: [{ name: 'n', values: ['7'] }],
        files: [at('data')],
        ...options,
      }
      return runJobLocally(
        await planJob(at('write.wasm'), args, all, { emit() {}, root: at(''), usesStdio: false }),
      )
    }
    expect(await run(['a/b/{n}.txt', './other/x', 'data/new/y', 'data/z'], { return: ['a/b/{n}.txt'] })).toBe(
      0,
    )
    expect([readFileSync(at('a/b/7.txt'), 'utf8'), existsSync(at('other'))]).toEqual(['a/b/7.txt', false])
    expect(await run(['{n}'], { return: ['missing'] })).toBe(1)
    await expect(run(['{n}'], { return: ['../{n}'] })).rejects.toThrow(/inside the task's folder/)
  },
  60_000,
)
