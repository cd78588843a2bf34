import { createHash } from 'node:crypto'
import { mkdirSync, rmSync, utimesSync } from 'node:fs'
import { digestOf, utf8 } from '@askee/core'
import { encodeProgramInput } from '@askee/wasi'
import { expect, it, onTestFinished, vi } from 'vitest'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

/** A custom section with the name of the import by which a program reads file times. */
const READS_TIMES = Buffer.concat([ARGUMENT_PRINTER_PROGRAM, Buffer.from('\0\x10\x0ffd_filestat_get')])

async function createFixture(files: Record<string, string>) {
  const fixture = await createResearcherFixture(files)
  /** The seed and the start, in seconds, of each task that was sent. Their inputs have no files. */
  const sent = () =>
    fixture.agent.requests
      .flatMap(({ inputs }) => inputs)
      .map((input) => Buffer.from((input as { base64: string }).base64, 'base64'))
      .map((input) => ({
        seed: input.toString('hex', 4, 12),
        second: Number(input.readBigUInt64LE(48) / 10n ** 9n),
      }))
  return { ...fixture, sent }
}

it('WSM-12 equal inputs get other seeds and seconds of today, and other seeds in a new job', async () => {
  const { run, at, sent } = await createFixture({ a: '1', b: '1', c: '1' })
  const days = [new Date().toDateString()]
  await run(['a', 'b'])
  await run(['a', 'b', 'c'])
  expect(new Set(sent().map(({ second }) => second)).size).toBe(3)
  days.push(new Date().toDateString())
  for (const { second } of sent()) expect(days).toContain(new Date(second * 1000).toDateString())
  rmSync(at('out'), { recursive: true })
  await run(['a'])
  expect(new Set(sent().map(({ seed }) => seed)).size).toBe(4)
})

it('WSM-12 a new job of the same program shares no second with the last', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date().setHours(12) })
  onTestFinished(() => void vi.useRealTimers())
  const { run, at, sent } = await createFixture({ a: '1', b: '1', c: '1' })
  await run(['a', 'b', 'c'])
  rmSync(at('out'), { recursive: true })
  await run(['a', 'b', 'c'])
  expect(sent().map(({ second }) => second - Math.floor(Date.now() / 1000))).toEqual([0, 1, 2, 3, 4, 5])
})

it('WSM-12 a task that is sent again has the seed and the date that its folder stores', async () => {
  const { run, sent } = await createFixture({ a: '1' })
  await run(['a'], '--f', '0')
  await run(['a'], '--f', '1')
  expect(sent()).toEqual([sent()[0], sent()[0]])
})

it('WSM-12 a touched file causes work only if it changes the order of the times', async () => {
  const { run, at, write, agent } = await createFixture({ a: '1', x: '', y: '' })
  write('p.wasm', READS_TIMES)
  const counts = []
  for (const time of [1000, 1500, 2500]) {
    utimesSync(at('x'), time, time)
    utimesSync(at('y'), 2000, 2000)
    await run(['a'], '--files', at('x'), at('y'))
    counts.push(agent.requests.length)
  }
  expect(counts).toEqual([1, 1, 2])
})

it('CMP-9 a result of release 0.7.0 is reused, although its key lacks the order of the times', async () => {
  const { run, at, write, agent } = await createFixture({ a: '1', x: '', y: '', 'out/a.out': 'old' })
  write('p.wasm', READS_TIMES)
  const files = ['x', 'y'].map((path) => ({ path, bytes: utf8('') }))
  const seed = createHash('sha256').update('1').digest()
  const input = digestOf(encodeProgramInput({ args: ['p'], stdin: utf8('1'), files, seed }))
  const key = digestOf(utf8(`${digestOf(READS_TIMES)},${input},1,any,strict`))
  const verification = { f: 1, engines: 'any', assurance: 'audited' }
  const entry = { source: '../a', key, verification, campaign: 'gone', index: 0, failure: null }
  write('out/.askee-run.jsonl', `${JSON.stringify(['a', entry])}\n`)
  expect(await run(['a'], '--files', at('x'), at('y'))).toMatchObject({ code: 0 })
  expect(agent.requests).toEqual([])
})

it('CMP-27 a new output folder causes no work, and reaches only new tasks', async () => {
  const { run, at, agent } = await createFixture({ a: '1', b: '2' })
  const before = process.cwd()
  process.chdir(at('.'))
  onTestFinished(() => process.chdir(before))
  await run(['a'], '--env', 'TO=spectra')
  mkdirSync(at('spectra'))
  await run(['a', 'b'], '--env', 'TO=spectra')
  const counts = agent.requests.map(({ inputs }) =>
    inputs.map((input) => atob((input as { base64: string }).base64).split('spectra').length - 1),
  )
  expect(counts).toEqual([[1], [2]])
})
