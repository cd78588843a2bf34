import { createControlClient } from '@askee/client'
import { formatDuration, parseDuration } from '@askee/core/text'
import { loadModule } from '@askee/workloads'
import { describe, expect, it, vi } from 'vitest'
import { createSubmitCommand } from '../src/commands/jobs/submit.ts'
import { createResearcherFixture, programWithoutMemoryMaximum } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printToStdout: vi.fn(),
}))

const HOUR = 3_600_000
const MIB = 1_048_576

const unbounded = async () => {
  const found = await createResearcherFixture({ a: '1' })
  found.write('p.wasm', programWithoutMemoryMaximum())
  return found
}

describe('limits of askee run', () => {
  it('CMP-1 default to the invitation’s limits, which are sent as upper bounds', async () => {
    const { run, agent } = await unbounded()
    agent.invited = { ramMbMax: 1024, maxDurationHours: 4 }
    await run(['a'])
    const [request] = agent.requests
    expect(request).toMatchObject({
      resources: { memoryBytes: 1024 * MIB, wallTimeMs: 4 * HOUR, outputBytes: 1024 * MIB },
      limits: 'ceilings',
      baseline: { memoryBytes: 256 * MIB, wallTimeMs: HOUR },
      deadlineFrom: 'progress',
    })
    expect(Number(request?.resources.fuel)).toBeGreaterThan(4 * 3600 * 5e10)
  })

  it('CMP-1 ask for no more memory than the module declares', async () => {
    const { run, write, agent } = await createResearcherFixture({ a: '1' })
    write('p.wasm', await loadModule('word-histogram'))
    agent.isStalled = true
    await expect(run(['a'])).rejects.toThrow('interrupted')
    expect(agent.requests[0]?.resources.memoryBytes).toBe(4 * MIB)
  })

  it.each([
    [['--time', '1h30m'], { wallTimeMs: 1.5 * HOUR }],
    [['--wall-seconds', '45'], { wallTimeMs: 45_000 }],
    [['--fuel', '2.5e13'], { fuel: '25000000000000' }],
    [['--assurance', 'adaptive'], { outputBytes: MIB }],
  ])('CMP-1 are set by the options %j', async (words, resources) => {
    const { run, agent } = await createResearcherFixture({ a: '1' })
    await run(['a'], ...words)
    expect(agent.requests).toMatchObject([{ resources }])
  })

  it.each([
    [['--time', '9h'], /9h of CPU time, but your invitation .* only 8h\. Use --time 8h/],
    [['--memory-mb', '4096'], /4096 MiB of memory, but .* only 2048 MiB/],
    [['--time', '90'], /with its unit/],
    [['--fuel', '1.5'], /whole number/],
  ])('CMP-4 are refused before anything is sent if the options are %j', async (words, message) => {
    const { run, agent } = await unbounded()
    await expect(run(['a'], ...words)).rejects.toThrow(message)
    expect(agent.requests).toEqual([])
  })

  it('CMP-1 are the same for a run that is submitted through the control API', async () => {
    const { run, agent, at } = await unbounded()
    await run(['a'], '--time', '90m', '--', '{}')
    const client = createControlClient(at('control.sock'))
    const program = await client.putBlock(programWithoutMemoryMaximum())
    const tasks = [{ files: { a: await client.putBlock(Buffer.from('1')) } }]
    const { advice } = await client.submitRun({ options: { time: '90m' }, program, args: ['p', 'a'], tasks })
    expect(agent.requests[1]).toEqual({
      ...agent.requests[0],
      idempotencyKey: undefined,
      // Each run has a seed and a date of its own, and only the command knows the file's time.
      inputs: [{ base64: expect.any(String) }],
      taskNames: undefined,
      job: { program: 'p', format: 'program', okExit: [] },
      module: expect.any(String),
    })
    expect(advice.time).toContain('--time 3h')
    await expect(client.planRun({ time: '9h' })).rejects.toMatchObject({ code: 'job/limit' })
    await expect(client.planRun({ kind: 'ml-training' })).rejects.toMatchObject({ code: 'job/which-kind' })
  })
})

it('CMP-1 askee submit uses its own fixed default limits', async () => {
  const { call, agent } = await unbounded()
  await call(createSubmitCommand())
  await call(createSubmitCommand(), '--time', '2h')
  const [plain, timed] = agent.requests
  const resources = { fuel: '10000000000', memoryBytes: 256 * MIB, outputBytes: MIB, wallTimeMs: 600_000 }
  expect(plain).toMatchObject({ resources, deadlineMs: HOUR })
  for (const field of ['limits', 'deadlineFrom', 'assurance']) expect(plain).not.toHaveProperty(field)
  expect(timed).toMatchObject({ resources: { fuel: '7200000000000000' }, deadlineFrom: 'progress' })
})

it('CLI-1 durations are printed in a format that the options can parse', () => {
  for (let seconds = 1; seconds <= 172_800; seconds += 59)
    expect(parseDuration(formatDuration(seconds * 1000))).toBe(seconds * 1000)
  expect(['1.5h', '90 min', '1h 30m', '', '1m1h', '-1s'].map(parseDuration)).toEqual([
    1.5 * HOUR,
    1.5 * HOUR,
    1.5 * HOUR,
    0,
    0,
    0,
  ])
})
