import { createControlClient } from '@askee/client'
import { withFlags } from '@askee/jobs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { printNote } from '../src/terminal/output.ts'
import { ARGUMENT_PRINTER_PROGRAM, createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printResult: vi.fn(),
}))

const MEGABYTES_2 = 'x'.repeat(2e6)

/** A folder with a script and a runtime whose library has 2 MB. Both functions return the notes of their submission. */
async function createPythonFixture() {
  const files = { 's.py': 'print(1)', a: '1', b: '2', 'runtime/lib/python3.12/os.py': MEGABYTES_2 }
  const { at, write, agent } = await createResearcherFixture(files)
  write('runtime/python.wasm', ARGUMENT_PRINTER_PROGRAM)
  const before = process.cwd()
  process.chdir(at('.'))
  onTestFinished(() => process.chdir(before))
  const run = async (words: string): Promise<string> => {
    vi.mocked(printNote).mockClear()
    await runProgramCommand().parseAsync(`${words} --no-compare --data .`.split(' '), { from: 'user' })
    return vi.mocked(printNote).mock.calls.join('\n')
  }
  const client = createControlClient(at('control.sock'))
  const callFunction = async (engines: 'any' | 'diverse', job = {}): Promise<string> => {
    const tasks = [{ stdin: await client.putBlock(Buffer.from(MEGABYTES_2)) }]
    const program = { module: '0'.repeat(64) }
    const { notes = [] } = await client.submitRun({ options: { engines }, program, args: ['p'], tasks, job })
    return notes.map(withFlags).join('\n')
  }
  return { agent, run, callFunction }
}

it('WSM-8 says that a Python job cannot finish on two engines', async () => {
  const { run, callFunction } = await createPythonFixture()
  const notes = [
    await run('s.py --runtime runtime --each a --output-dir 1 --engines diverse'),
    await callFunction('diverse'),
    await callFunction('any'),
    await run('p.wasm --each a --output-dir 2 --engines diverse'),
  ]
  expect(notes.map((text) => text.includes('can never finish'))).toEqual([true, true, false, false])
})

it('NET-8 estimates the transfer of a runtime once, and that of a function once for its job', async () => {
  const { agent, run, callFunction } = await createPythonFixture()
  agent.uploadBytesPerSecond = 1000
  const notes = [
    await run('s.py --runtime runtime --each a --output-dir 1'),
    await run('s.py --runtime runtime --each b --output-dir 2'),
    await callFunction('any'),
    await callFunction('any', { id: '0'.repeat(64) }),
  ]
  expect(notes.map((text) => text.includes("Sending this job's"))).toEqual([true, false, true, false])
})
