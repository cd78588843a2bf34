import { cpSync, existsSync, renameSync } from 'node:fs'
import { expect, it, vi } from 'vitest'
import { runProgramCommand } from '../src/commands/jobs/run.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printResult: vi.fn(),
  printToStdout: vi.fn(),
  writeStdout: vi.fn(),
}))

it('CMP-16 repeating a command with another --admit replaces its running campaign', async () => {
  const { run, agent } = await createResearcherFixture({ a: '1' })
  const cancelled = vi.spyOn(agent, 'onCancel')
  agent.isStalled = true
  await expect(run(['a'], '--admit', 'approved')).rejects.toThrow('interrupted')
  await expect(run(['a'], '--admit', 'approved')).rejects.toThrow('interrupted')
  await expect(run(['a'])).rejects.toThrow('interrupted')
  expect(cancelled).not.toHaveBeenCalled()
  await expect(run(['a'], '--admit', 'invited')).rejects.toThrow('interrupted')
  expect(cancelled).toHaveBeenCalledOnce()
})

it('CMP-17 run suggests adaptive once, and only where it can be used and would save much', async () => {
  const { call, agent } = await createResearcherFixture()
  agent.answer = () => ({ output: new Uint8Array(), trap: 'unreachable' })
  const mentions = async (tasks: number, ...words: string[]): Promise<number> => {
    const { notes } = await call(runProgramCommand(), '--sweep', `n=1..${tasks}`, ...words, '--', '{n}')
    return notes.match(/--assurance adaptive would save about a third.*guarantee is weaker/g)?.length ?? 0
  }
  const planned = (tasks: number, ...words: string[]) => mentions(tasks, '--dry-run', ...words)
  expect([await planned(500), await planned(499), await planned(500, '--data', 'no-agent')]).toEqual([
    1, 0, 1,
  ])
  Object.assign(agent, { volunteers: 2, trusted: 2 })
  expect([await mentions(100, '--admit', 'invited'), await planned(99)]).toEqual([1, 0])
  Object.assign(agent, { volunteers: 6, trusted: 5 })
  expect([await planned(225), await planned(224)]).toEqual([1, 0])
  for (const words of [
    '--assurance audited',
    '--f 0',
    '--engines diverse',
    '--provisional 0',
    '--output-kb 1025',
    '--local',
  ])
    expect(await planned(500, ...words.split(' ')), words).toBe(0)
  for (const project of [
    { volunteers: 6, trusted: 0 },
    { volunteers: 4, trusted: 4, own: 2 },
  ]) {
    Object.assign(agent, project)
    expect(await planned(500)).toBe(0)
  }
})

it('CMP-16 the folder of a deleted job sends nothing until its --admit is repeated or changed', async () => {
  const { run, agent } = await createResearcherFixture({ a: '1', b: '2', c: '3' })
  await run(['a'], '--admit', 'approved')
  agent.requests.length = 0
  expect((await run(['a'])).code).toBe(0)
  await expect(run(['a', 'b'])).rejects.toThrow('--admit approved')
  expect(agent.requests).toEqual([])
  await run(['a', 'b'], '--admit', 'anyone')
  agent.requests.length = 0
  expect((await run(['a', 'b', 'c'])).code).toBe(0)
})

it('CMP-16 a moved folder neither drops nor ignores --admit silently', async () => {
  const { run, agent, at } = await createResearcherFixture({ a: '1', b: '2' })
  agent.isStalled = true
  await expect(run(['a'], '--admit', 'invited')).rejects.toThrow('interrupted')
  renameSync(at('out'), at('moved'))
  const moved = ['--output-dir', at('moved')]
  await expect(run(['a', 'b'], ...moved)).rejects.toThrow('--admit invited')
  await expect(run(['a'], ...moved, '--admit', 'approved')).rejects.toThrow('askee jobs cancel')
  expect(agent.requests).toHaveLength(1)
})

it('CMP-16 a moved folder says once that its new tasks form a new job', async () => {
  const { run, at } = await createResearcherFixture({ a: '1', b: '2', c: '3' })
  await run(['a'])
  renameSync(at('out'), at('moved'))
  const saysSo = async (...inputs: string[]): Promise<boolean> =>
    (await run(inputs, '--output-dir', at('moved'))).notes.includes('moved or copied from')
  expect([await saysSo('a'), await saysSo('a', 'b'), await saysSo('a', 'b', 'c')]).toEqual([
    false,
    true,
    false,
  ])
})

it('CLI-3 run names the choices before it sends a job for which too few volunteers are connected', async () => {
  const { run, agent } = await createResearcherFixture({ a: '1' })
  const { notes } = await run(['a'])
  expect(notes).toMatch(/2 computers must agree.*none is connected.*--f 0.*1 task/s)
  expect(agent.requests[0]?.f).toBe(1)
})

it('CLI-3 a lower --f continues the running campaign, and a higher one then replaces it', async () => {
  const { run, agent } = await createResearcherFixture({ a: '1' })
  agent.isStalled = true
  await expect(run(['a'])).rejects.toThrow('interrupted')
  await expect(run(['a'], '--f', '0')).rejects.toThrow('interrupted')
  expect(agent.requests.map(({ f }) => f)).toEqual([0])
  await expect(run(['a'])).rejects.toThrow('interrupted')
  expect(agent.requests.map(({ f }) => f)).toEqual([0, 1])
})

it.each([
  { sent: ['--f', '2'], tolerates: 1, isSaved: false },
  { sent: ['--f', '2'], tolerates: 2, isSaved: true },
  { sent: ['--engines', 'diverse'], tolerates: 1, isSaved: false },
])(
  'CLI-3 lowering is announced, and a copy of the folder saves no weaker result: %j',
  async ({ sent, tolerates, isSaved }) => {
    const { run, agent, at } = await createResearcherFixture({ a: '1' })
    agent.isStalled = true
    await expect(run(['a'], ...sent)).rejects.toThrow('interrupted')
    cpSync(at('out'), at('copy'), { recursive: true })
    agent.isStalled = false
    Object.assign(agent, { verification: { tolerates, lowered: { f: 1, engines: 'any' } } })
    expect(await run(['a'])).toMatchObject({
      code: 0,
      notes: expect.stringContaining('lowered the verification'),
    })

    const rerun = () => run(['a'], ...sent, '--output-dir', at('copy'))
    const { code, notes } = await rerun()
    expect([code === 0, existsSync(at('copy/a.out'))]).toEqual([isSaved, isSaved])
    expect(notes.includes('lowered elsewhere')).toBe(!isSaved)
    agent.cancelledIndex = 0
    await rerun()
    expect(agent.requests).toHaveLength(isSaved ? 1 : 2)
  },
)
