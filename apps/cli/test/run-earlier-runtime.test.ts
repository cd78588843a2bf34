import { RunRecord } from '@askee/jobs/record'
import { expect, it, onTestFinished, vi } from 'vitest'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { printNote } from '../src/terminal/output.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printResult: vi.fn(),
}))

/** The key that 0.5.0 gives to the task of input `a`. */
const KEY = 'b63d00d1fd00c46d8b910116d0840a2b38d01f2cb7f82028573cb1edf93cc4a6'

it('WSM-11 a folder keeps the Python runtime of 0.5.0 while it has results of that runtime', async () => {
  const files = { 's.py': 'print(1)', a: '1', b: '2', 'runtime/lib/python3.12/os.py': '' }
  const { at, write, agent } = await createResearcherFixture(files)
  write('runtime/python.wasm', ARGUMENT_PRINTER_PROGRAM)
  const before = process.cwd()
  process.chdir(at('.'))
  onTestFinished(() => process.chdir(before))
  const run = async (words: string): Promise<string> => {
    vi.mocked(printNote).mockClear()
    const all = `s.py --runtime runtime --no-compare --data . ${words}`.split(' ')
    await runProgramCommand().parseAsync(all, { from: 'user' })
    return vi.mocked(printNote).mock.calls.join('\n')
  }
  const entry = { key: KEY, keepsPaths: true, campaign: 'c', index: 0, source: '../a' }
  for (const [folder, failure] of [
    ['done', null],
    ['failed', 'exit code 1'],
  ] as const) {
    new RunRecord(folder).save([['a', { ...entry, failure }]])
    write(`${folder}/a.out`, 'earlier')
  }

  // The second run finds the task of the first one, which also has the earlier runtime.
  for (const _ of [1, 2])
    expect(await run('--each a b --output-dir done')).toContain('keeps that Python runtime')
  expect(agent.requests.map(({ inputs }) => inputs.length)).toEqual([1])
  for (const _ of [1, 2]) expect(await run('--each a --output-dir new')).not.toContain('Python runtime')
  expect(await run('--each a --output-dir failed')).not.toContain('Python runtime')
})
