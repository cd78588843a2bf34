import { appendFileSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { describe, expect, it, vi } from 'vitest'
import { createSubmitCommand } from '../src/commands/jobs/submit.ts'
import type { MockAgent } from './mock-agent.ts'
import { createResearcherFixture } from './run-command.ts'

vi.mock('../src/terminal/output.ts', async (original) => ({
  ...(await original<object>()),
  printNote: vi.fn(),
  printResult: vi.fn(),
}))
vi.mock('../../../packages/jobs/src/campaign/send.ts', async (original) => ({
  ...(await original<object>()),
  MAX_CAMPAIGN_TASKS: 2,
}))

const FILES = { a: '1', b: '2', c: '3', d: '4' }
const NAMES = Object.keys(FILES)
const RESULTS = { 'a.out': '1', 'b.out': '2', 'c.out': '3', 'd.out': '4' }
const sizes = ({ requests }: MockAgent): number[] => requests.map(({ inputs }) => inputs.length)

/**
 * Runs a job until the agent receives a submission, and leaves the run record as a kill at that moment would.
 * @param batch which of the job's submissions, from 0
 */
async function killAtSubmission(batch: number, names = NAMES) {
  const fixture = await createResearcherFixture(FILES)
  const { agent, at, run } = fixture
  const log = at('out/.askee-run.jsonl')
  const received = Promise.withResolvers<{ create: () => void; record: Buffer }>()
  agent.onSubmit = (create) => {
    if (agent.requests.length < batch) return
    received.resolve({ create, record: readFileSync(log) })
    throw new Error('killed')
  }
  await expect(run(names)).rejects.toThrow('killed')
  const { create, record } = await received.promise
  writeFileSync(log, record)
  agent.onSubmit = () => undefined
  return { ...fixture, log, create }
}

describe.each([0, 1])('askee run, killed while it submits batch %i', (batch) => {
  it.each(['never', 'before the next run', 'during the next run'])(
    'CMP-2 submits each task once if the agent creates the campaign %s',
    async (when) => {
      const { agent, run, results, create } = await killAtSubmission(batch)
      if (when === 'before the next run') create()
      if (when === 'during the next run') agent.onSubmit = () => void create()
      expect(await run(NAMES)).toMatchObject({ code: 0 })
      expect([sizes(agent), results()]).toEqual([[2, 2], RESULTS])
    },
  )
})

describe('askee run, killed while it submits', () => {
  it.each(['before', 'during'])(
    'CMP-2 sends only added inputs if the campaign appears %s the next run',
    async (when) => {
      const { agent, run, results, create } = await killAtSubmission(0, ['b', 'c'])
      if (when === 'before') create()
      else agent.onSubmit = () => void create()
      await run(NAMES)
      expect([sizes(agent), results()]).toEqual([[2, 2], RESULTS])
    },
  )

  it.each(['a', 'b'])(
    'CMP-2 gives the changed input %s no result of the earlier submission',
    async (name) => {
      const { agent, run, write, results, create } = await killAtSubmission(0)
      write(name, 'new')
      agent.onSubmit = () => void create()
      await run(NAMES)
      expect(results()).toEqual({ ...RESULTS, [`${name}.out`]: 'new' })
    },
  )

  it('CMP-20 does not take the audited submission for a strict one', async () => {
    const { agent, run, create } = await killAtSubmission(0, ['a'])
    agent.onSubmit = () => void create()
    await run(['a'], '--assurance', 'strict')
    // A request omits the agent's default, which is strict.
    expect(agent.requests.map(({ assurance }) => assurance)).toEqual(['audited', undefined])
  })

  it('CMP-2 sends the tasks that were left out when their batch was repeated', async () => {
    const { agent, run, results } = await killAtSubmission(0)
    await run(['a'])
    await run(NAMES)
    expect([sizes(agent), results()]).toEqual([[1, 2, 1], RESULTS])
  })

  it('CMP-2 completes a record of the campaign that was cut short', async () => {
    const { agent, run, results, create, log } = await killAtSubmission(0)
    create()
    const [name, { idempotencyKey: _, ...entry }] = JSON.parse(
      readFileSync(log, 'utf8').split('\n').at(-3) ?? '',
    )
    appendFileSync(log, `${JSON.stringify([name, { ...entry, campaign: '0'.repeat(64) }])}\n["b",{"sou`)
    await run(NAMES)
    expect([sizes(agent), results()]).toEqual([[2, 2], RESULTS])
  })
})

describe('a submission', () => {
  it('CMP-2 is repeated without a second campaign if its response is lost', async () => {
    const { agent, run, call, results } = await createResearcherFixture(FILES)
    agent.loseNextResponse()
    expect(await run(NAMES)).toMatchObject({ code: 0 })
    agent.loseNextResponse()
    expect(await call(createSubmitCommand(), '--purpose', 'tests')).toMatchObject({ code: 0 })
    expect([sizes(agent), results()]).toEqual([[2, 2, 1], RESULTS])
  })

  it('CMP-2 gets its results, whichever later request the agent fails to answer', async () => {
    // Each run counts the requests that follow the first submission, and cuts the next one of them.
    for (let cut = 1, requests = 1; cut <= requests; cut++) {
      const { agent, run, results } = await createResearcherFixture(FILES)
      requests = 0
      agent.shouldCut = () => agent.requests.length > 0 && ++requests === cut
      expect([(await run(NAMES)).code, results()], `request ${cut}`).toEqual([0, RESULTS])
      expect(requests).toBeGreaterThan(1)
    }
  })

  it('CMP-2 of the same work is new if its output folder is new', async () => {
    const { agent, run, at } = await createResearcherFixture(FILES)
    await run(['a'])
    rmSync(at('out'), { recursive: true })
    await run(['a'])
    expect(sizes(agent)).toEqual([1, 1])
  })

  it('CMP-2 with --idempotency-key is new only if the key or the work is new', async () => {
    const { agent, call, at } = await createResearcherFixture(FILES)
    const counts: number[] = []
    for (const [key, input] of ['xa', 'xa', 'ya', 'xb']) {
      await call(
        createSubmitCommand(),
        '--purpose',
        'tests',
        `--idempotency-key=${key}`,
        '--input',
        at(`${input}`),
      )
      counts.push(agent.requests.length)
    }
    expect(counts).toEqual([1, 1, 2, 3])
  })
})
