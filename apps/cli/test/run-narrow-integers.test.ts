import { globSync, readFileSync } from 'node:fs'
import { digestOf } from '@askee/core'
import { expect, it, onTestFinished, vi } from 'vitest'
import { RunRecord } from '../../../packages/jobs/src/results/record.ts'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { printNote } from '../src/terminal/output.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printResult: vi.fn(),
}))

const SENT = { key: 'earlier', keepsPaths: true, campaign: 'c', failure: null }

it.each([
  ['of 0.7.0', '', { ...SENT, runtime: 2 }],
  ['without a generation', '', SENT],
  ['of 0.7.0', '--retry-failed', { ...SENT, runtime: 2 }],
  ['of 0.7.0', '--local', { ...SENT, runtime: 2 }],
  ['that was fetched', '--retry-failed', { key: '', campaign: 'c', failure: null }],
  ['of a local run', '--local', { key: '', campaign: '' }],
])('WSM-13 a Python result %s is moved aside once and computed again %s', async (_, option, entry) => {
  const files = { 's.py': 'print(1)', a: '1', 'runtime/lib/python3.12/os.py': '' }
  const { at, write } = await createResearcherFixture(files)
  write('runtime/python.wasm', ARGUMENT_PRINTER_PROGRAM)
  const before = process.cwd()
  process.chdir(at('.'))
  onTestFinished(() => process.chdir(before))
  const run = async (): Promise<string> => {
    vi.mocked(printNote).mockClear()
    const words = `s.py --runtime runtime --no-compare --data . --each a --output-dir out ${option}`
    await runProgramCommand().parseAsync(words.trim().split(' '), { from: 'user' })
    return vi.mocked(printNote).mock.calls.join('\n')
  }
  const sourceDigest = digestOf(Buffer.from(files.a))
  new RunRecord('out').save([['a', { ...entry, index: 0, source: '../a', sourceDigest }]])
  write('out/a.out', '704982704')

  expect(await run()).toMatch(/moved .*a\.out to .*32 bits.*computes them again/)
  expect(readFileSync('out/a.out', 'utf8')).not.toBe('704982704')
  expect(await run()).not.toContain('32 bits')
  const moved = globSync('out/.askee-replaced-*/a.out')
  expect(moved.map((path) => readFileSync(path, 'utf8'))).toEqual(['704982704'])
})
