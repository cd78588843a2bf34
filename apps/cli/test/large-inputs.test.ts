import { readFileSync, statSync, truncateSync } from 'node:fs'
import { createControlClient } from '@askee/client'
import { digestOf } from '@askee/core'
import { RunRecord } from '@askee/jobs'
import { encodeProgramInput, type ProgramInput } from '@askee/wasi'
import { describe, expect, it, vi } from 'vitest'
import { formatCampaignTable } from '../src/commands/jobs/campaigns.ts'
import { encodeProgramOutput } from './mock-agent.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>()
  return { ...fs, readFileSync: vi.fn(fs.readFileSync) }
})

const MIB = 2 ** 20

/** Creates files that begin with their names, and an agent that answers with an input's first letter. */
async function createFixture(names: readonly string[], bytes: number) {
  const fixture = await createResearcherFixture(Object.fromEntries(names.map((name) => [name, name])))
  for (const name of names) truncateSync(fixture.at(name), bytes)
  fixture.agent.answer = (stdin) => ({ output: encodeProgramOutput(stdin.charAt(0)) })
  return fixture
}

function digestWith(
  entry: ReturnType<RunRecord['entries']['get']>,
  input: Omit<ProgramInput, 'seed'>,
): string {
  const { seed = '', date } = entry?.conditions ?? {}
  return digestOf(
    encodeProgramInput({ ...input, env: { HOME: '/home' }, seed: Buffer.from(seed, 'hex'), date }),
  )
}

const NO_AUDITS = {
  results: 0,
  audited: 0,
  lies: 0,
  recomputed: 0,
  wrongAtMost: 0,
  refereed: 0,
  refereeBudget: 0,
  corrected: [],
  summary: '',
}

describe('large input files', { timeout: 120_000 }, () => {
  it.each([1, 65])('CMP-21 are sent with the recorded seed and date (%i MiB)', async (mib) => {
    const { agent, run, at } = await createFixture(['a'], mib * MIB)
    await run(['a'])
    const stdin = Buffer.alloc(mib * MIB).fill('a', 0, 1)
    const entry = RunRecord.read(at('out')).get('a')
    expect(agent.requests[0]?.inputs).toEqual([digestWith(entry, { args: ['p'], stdin })])
  })

  it('NET-8 are not read whole in a folder or in a sweep, and keep their encoding', async () => {
    const { agent, run, at } = await createFixture(['d/a'], 17 * MIB)
    const bytes = Buffer.alloc(17 * MIB).fill('d/a', 0, 3)
    await run(['d'], '--', '{}')
    await run(['d/a'], '--sweep', 'n=7', '--', '{n}')
    const [folder, sweep] = RunRecord.read(at('out')).values()
    const files = [{ path: 'd/a', bytes, modified: statSync(at('d/a')).mtimeMs }]
    expect(agent.requests.flatMap(({ inputs }) => inputs)).toEqual([
      digestWith(folder, { args: ['p', 'd'], files }),
      digestWith(sweep, { args: ['p', '7'], stdin: bytes }),
    ])
    expect(vi.mocked(readFileSync).mock.calls.map(([path]) => path)).not.toContain(at('d/a'))
  })

  it('CMP-21 are sent again only if they have changed', async () => {
    const { agent, run, write, results } = await createFixture(['a', 'b'], MIB)
    await run(['a', 'b'])
    agent.confidence = NO_AUDITS
    expect((await run(['a', 'b'])).notes).not.toContain('earlier results')
    write('b', 'c'.repeat(MIB))
    expect((await run(['a', 'b'])).notes).toMatch(/of 3 results audited.*include earlier results/)
    expect(agent.requests.map(({ taskNames }) => taskNames)).toEqual([['a', 'b'], ['b']])
    expect(results()).toMatchObject({ 'a.out': 'a', 'b.out': 'c' })
  })

  it('CMP-21 are read after the first task has been submitted, and must not change until then', async () => {
    const { agent, run, write, results } = await createFixture(['a', 'b'], 65 * MIB)
    agent.onSubmit = () => void write('b', 'c'.repeat(MIB))
    await expect(run(['a', 'b'])).rejects.toThrow('b was changed while it was sent')
    agent.onSubmit = () => undefined
    expect(await run(['a', 'b'])).toMatchObject({ code: 0 })
    expect(agent.requests.map(({ taskNames }) => taskNames)).toEqual([['a'], ['b']])
    expect(results()).toMatchObject({ 'a.out': 'a', 'b.out': 'c' })
  })

  it('CMP-21 leave a job that is listed as unsent, until a later command completes it and reports on all results', async () => {
    const { agent, run, at } = await createFixture(['a', 'b'], 65 * MIB)
    agent.confidence = NO_AUDITS
    const listJob = async () => {
      const campaigns = await createControlClient(at('control.sock')).campaigns()
      const outcomes = { tasks: 1, succeeded: 1, failed: 0, outputs: 1 }
      const parts = campaigns.map((one) => ({ ...one, outcomes, job: { ...one.job, id: 'job' } }))
      return formatCampaignTable(parts.reverse())
    }
    agent.onSubmit = () => void truncateSync(at('b'), MIB)
    await expect(run(['a', 'b'])).rejects.toThrow('b was changed')
    expect(await listJob()).toMatch(/job +unsent .* 1 of 2 /)
    agent.onSubmit = () => undefined
    expect((await run(['a', 'b'])).notes).toContain('of 2 results audited')
    expect(await listJob()).toMatch(/job +finished .* 2 of 2 /)
  })

  it('CMP-21 are not sent on once the first campaign has been cancelled', async () => {
    const { agent, run, at } = await createFixture(['a', 'b', 'c'], MIB)
    truncateSync(at('a'), 32 * MIB)
    truncateSync(at('b'), 192 * MIB)
    agent.cancelledIndex = 0
    agent.onCancel = vi.fn()
    expect(await run(['a', 'b', 'c'])).toMatchObject({ code: 1 })
    expect(agent.requests.map(({ taskNames }) => taskNames)).toEqual([['a'], ['b']])
    expect(agent.onCancel).toHaveBeenCalledOnce()
  })

  it('CMP-21 must not change between two attempts to submit them', async () => {
    const { agent, run, write } = await createFixture(['a'], MIB)
    agent.onSubmit = (create) => {
      create()
      write('a', 'c'.repeat(MIB))
      return 'cut'
    }
    await expect(run(['a'])).rejects.toThrow('was changed while it was sent')
  })
})
