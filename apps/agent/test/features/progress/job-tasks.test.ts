import type { JobTasksQuery } from '@askee/client'
import type { CampaignSummary, Requester } from '@askee/requester'
import { expect, it, vi } from 'vitest'
import { createJobTaskReader } from '../../../src/features/progress/job-tasks.ts'
import { createProgramErrorFinder } from '../../../src/features/progress/program-errors.ts'

const RESOURCES = { fuel: 1000n, memoryBytes: 1 << 20, outputBytes: 1024, wallTime: 2000 }
const PENDING = { state: 'pending', result: null }
const accepted = (output: string, trap: string | null = null) => ({
  state: 'accepted',
  result: { output, trap },
})
const failing = (state: string, cpuTimeMs: number) => ({
  ...{ state, result: null },
  failure: { cause: 'time', code: 'fault/wall-time', cpuTimeMs },
})

/** A job whose campaigns have these tasks. Each output is its own digest, and `exit 3` has that exit code. */
function jobOf(campaigns: object[][], about: { state?: string; names?: (string | null)[][] } = {}) {
  const { state = 'finished', names } = about
  const overview = vi.fn(async (id: string) => ({
    ...{ id, state, purpose: 'tests', resources: RESOURCES, volunteers: {}, accused: [], credit: new Map() },
    tasks: campaigns[Number(id)]?.map((task, index) => ({ index, ...task })),
  }))
  const requester = {
    overview,
    taskNames: (id: string) => names?.[Number(id)],
    taskRows: () => undefined,
    transfers: () => [],
    exitCodes: () => new Map([['exit 3', 3]]),
    outputSize: async (_: string, text: string) => Buffer.byteLength(text),
    output: async (_: string, text: string, { offset, length }: { offset: number; length: number }) =>
      Buffer.from(text).subarray(offset, offset + length),
  } as unknown as Requester
  const throughput = { of: () => ({ bucketMs: 1000, buckets: [] }) }
  const reader = createJobTaskReader(requester, throughput, createProgramErrorFinder(requester), {
    invitations: async () => [],
  })
  const summaries = campaigns.map(({ length }, id) => ({ id: `${id}`, tasks: length, accepted: 0 }))
  const read = (query: Partial<JobTasksQuery> = {}, ownNames?: Parameters<typeof reader>[2]) =>
    reader(summaries as unknown as CampaignSummary[], { limit: 10, ...query }, ownNames)
  return { read, summaries, overview }
}

it('CMP-26 gives each cause of a failure the advice of askee run, with the limits of the job', async () => {
  const { failures } = await jobOf([[failing('undecidable', 2000), accepted('', 'output-too-large')]]).read()
  expect(failures.map(({ advice }) => advice)).toEqual([
    ['It had 2s of CPU time; to allow more: --time 1m.'],
    ['output-too-large: it exceeded the output limit of 1 KiB. Allow more with --output-kb 1048576.'],
  ])
})

it('DSH-1 gives each task its square and state, and groups the failures by cause', async () => {
  const tasks = [
    { ...accepted('1'), corrected: true },
    failing('undecidable', 2000),
    failing('undecidable', 1000),
    failing('running', 1000),
    accepted('', 'out-of-fuel'),
    accepted('exit 3'),
    { ...PENDING, state: 'running', answered: true },
  ]
  const { read } = jobOf([tasks], { state: 'running' })
  const { picture, counts, failures, tasks: listed } = await read()
  expect(picture.squares.flatMap(Object.keys).join()).toBe(
    'accepted,failed,failed,running,failed,failed,answered',
  )
  expect(counts).toMatchObject({ all: 7, accepted: 1, failed: 4, outputs: 3 })
  expect(listed.map(({ index }) => index)).toEqual([1, 2, 4, 5, 0, 3, 6])
  expect(failures).toMatchObject([
    { cause: 'time', code: 'fault/wall-time', isFinal: true, count: 2, cpuTimeMs: 2000 },
    { cause: 'time', isFinal: false, tasks: [{ index: 3 }] },
    { cause: 'time', code: 'out-of-fuel' },
    { cause: 'exit', code: '3' },
  ])
  expect((await read({ filter: 'corrected' })).tasks).toMatchObject([{ index: 0 }])
  expect(await read({ filter: 'failed', limit: 1 })).toMatchObject({ matches: 4, tasks: [{ index: 1 }] })
})

it('DSH-1 counts a task that was sent again only in its last campaign', async () => {
  const { read } = jobOf([[accepted('exit 3'), accepted('2')], [accepted('1')]], {
    names: [[null, 'b'], ['a']],
  })
  expect(await read({ square: 1 })).toMatchObject({
    counts: { all: 2, failed: 0 },
    failures: [],
    tasks: [{ campaign: '1', index: 0, name: 'a', answer: '1' }],
  })
})

it('DSH-1 lists the files of a job from the window by the numbers in their names', async () => {
  const { read } = jobOf([[PENDING, PENDING, PENDING]])
  const { tasks } = await read({ limit: 2 }, { 0: ['1.txt', '10.txt', '2.txt'] })
  expect(tasks.map(({ name }) => name)).toEqual(['1.txt', '2.txt'])
})

it('DSK-8 gives the beginning of each small text result on one line', async () => {
  const outputs = ['12\ncorals\n', '🐠'.repeat(61), 'a\0b', '\n', 'x'.repeat(70_000)]
  const { tasks } = await jobOf([outputs.map((output) => accepted(output))]).read()
  expect(tasks.map(({ answer }) => answer)).toEqual(['12 corals', `${'🐠'.repeat(60)}…`, ...Array(3)])
})

it('DSH-1 describes a large job in a few kilobytes, and reads only its changed campaigns again', async () => {
  const { read, summaries, overview } = jobOf(Array(2).fill(Array(20_000).fill(PENDING)), {
    state: 'running',
  })
  expect(JSON.stringify(await read()).length).toBeLessThan(10_000)
  Object.assign(summaries[1]!, { accepted: 1 })
  expect(await read({ square: 201, limit: 1 })).toMatchObject({
    picture: { size: 100 },
    matches: 100,
    tasks: [{ campaign: '1', index: 100 }],
  })
  expect(overview.mock.calls.flat()).toEqual(['0', '1', '1'])
})
