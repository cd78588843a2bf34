import { expect, it, onTestFinished, vi } from 'vitest'
import { createSubmitCommand } from '../src/commands/jobs/submit.ts'
import { createRuntimeCommand } from '../src/commands/programs/runtime.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printResult: vi.fn(),
  printToStdout: vi.fn(),
}))

it('OPS-7 a job is not sent to an agent older than 0.7.0', async () => {
  const { agent, run, call } = await createResearcherFixture({ a: '1' })
  agent.version = '0.6.0'
  await expect(run(['a'])).rejects.toMatchObject({ code: 'client/older-agent' })
  await expect(call(createSubmitCommand())).rejects.toMatchObject({ code: 'client/older-agent' })
  expect(agent.requests).toEqual([])
})

it('OPS-7 a Python package older than 0.7.0 gets a message to update', async () => {
  const { agent, run, at } = await createResearcherFixture({ a: '1', '.askee/askee/_guest.py': '' })
  const before = process.cwd()
  process.chdir(at('.'))
  onTestFinished(() => process.chdir(before))
  const advice = /Python package askee is older than 0\.7\.0\. Update it/
  await expect(run(['a'], '--files', '.')).rejects.toThrow(advice)
  const store = createRuntimeCommand().parseAsync(['--store', '--files', '.'], { from: 'user' })
  await expect(store).rejects.toThrow(advice)
  expect(agent.requests).toEqual([])
})
