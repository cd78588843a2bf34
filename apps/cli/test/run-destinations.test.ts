import { existsSync, readFileSync, rmSync } from 'node:fs'
import { DEFAULT_RUN_OPTIONS, planJob, type RunOptions, runJobLocally } from '@askee/jobs'
import { expect, it, vi } from 'vitest'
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
