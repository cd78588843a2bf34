import type { CampaignSubmission, RunJoin, RunSettings, RunSubmission } from '@askee/client'
import { concat, errorCode, utf8 } from '@askee/core'
// The engine loads this on demand, which would take a test's time.
import '@askee/wasi'
import { describe, expect, it, vi } from 'vitest'
import { Runs } from '../src/continuation/runs.ts'
import { withFlags } from '../src/phrase.ts'
import { formatPositions, parsePositions } from '../src/python/positions.ts'

vi.mock('../src/run/submission.ts', () => ({
  planRun: async (_: unknown, { memoryMb = 1 }: RunSettings) => ({ memoryMb }),
  submitRun: async (agent: Agent, _: unknown, run: RunSubmission, stored: Stored) => ({
    id: agent.create(run.taskNames ?? [], run.idempotencyKey, stored),
  }),
}))

type Stored = Pick<CampaignSubmission, 'calls' | 'job'>
type Call = [key: string, position: number]

interface Campaign extends Stored {
  readonly id: string
  readonly idempotencyKey: string | undefined
  names: (string | null)[]
  state: string
}

/** Stores campaigns, and decides nothing. A task fails as a whole if it has a call whose key begins with `!`. */
class Agent {
  readonly all: Campaign[] = []
  /** The state of new campaigns. */
  state = 'finished'
  loads = 0
  runs = this.restart()

  restart(): Runs {
    const calls = {
      find: (keys: string[]) =>
        this.all.flatMap(({ id, calls }, i) => {
          const count = keys.filter((key) => calls?.keys.includes(key)).length
          return count === 0 ? [] : { campaign: id, run: calls?.run, sequence: i + 1, count }
        }),
      describe: (id: string) => this.get(id).calls?.description,
      lastSequence: () => this.all.length,
    }
    this.runs = new Runs(this as never, { calls } as never, async () => new Uint8Array())
    return this.runs
  }

  get = (id: string) => this.all.find((one) => one.id === id) as Campaign
  tasksOf = (id: string): { keys: string[] }[] => JSON.parse(this.get(id).calls?.description ?? '').tasks

  create(names: Campaign['names'], idempotencyKey: string | undefined, stored: Stored): string {
    const known = this.all.find((one) => idempotencyKey && one.idempotencyKey === idempotencyKey)
    const id = known?.id ?? `job${this.all.length}`
    if (!known) this.all.push({ id, idempotencyKey, names, state: this.state, ...stored })
    return id
  }

  /** The keys of a job's calls, in the order of their positions. A position that two calls claim shows both. */
  read(job: string): string {
    const keys: string[] = []
    for (const { id, names } of this.all.filter((one) => (one.job?.id ?? one.id) === job))
      for (const [task, { keys: ofTask }] of this.tasksOf(id).entries())
        for (const [offset, position] of parsePositions(names[task] ?? 'x1', ofTask.length).entries())
          if (position !== null) keys[position] = (keys[position] ?? '') + ofTask[offset]
    return Array.from(keys, (key = '_') => key).join(' ')
  }

  async campaigns(words: string[]) {
    const named = this.all.filter(({ id, idempotencyKey = id }) =>
      [id, idempotencyKey].some((one) => words.includes(one)),
    )
    const jobs = named.map(({ id, job }) => job?.id ?? id)
    const outcomes = { tasks: 0, succeeded: 0, failed: 0, outputs: 0 }
    return this.all
      .filter(({ id, job }) => jobs.includes(job?.id ?? id))
      .map((one) => ({ ...one, tasks: one.names.length, outcomes }))
      .reverse()
  }

  async taskNames(id: string) {
    this.loads++
    return { names: this.get(id).names }
  }

  async overview(id: string) {
    const tasks = this.tasksOf(id).map(({ keys }) => ({
      state: this.get(id).state === 'cancelled' ? 'undecidable' : 'pending',
      result: this.get(id).state === 'finished' ? { trap: null, output: keys.join() } : null,
    }))
    return { tasks }
  }

  async output(_: string, keys: string) {
    return [concat(utf8('\0\x04\0\0\0'), Uint8Array.of(Number(keys.includes('!')), 0, 0, 0))]
  }

  async annotateCampaign(id: string, { job, taskNames }: Stored & { taskNames?: Campaign['names'] }) {
    const campaign = this.get(id)
    Object.assign(campaign, { job: { ...campaign.job, ...job }, names: taskNames ?? campaign.names })
  }

  async copyCampaign(source: string, { job }: { job?: string }) {
    const { calls, names, job: labels } = this.get(source)
    const stored = {
      ...(calls && { calls }),
      job: { ...(job && { id: job }), ...(labels?.receivedDates && { receivedDates: labels.receivedDates }) },
    }
    return {
      id: this.create(
        names.map(() => null),
        undefined,
        stored,
      ),
    }
  }

  async cancelled(id: string) {
    this.get(id).state = 'cancelled'
  }
}

let processes = 0

interface Settings
  extends Partial<
    Pick<RunJoin, 'options' | 'script' | 'resume' | 'runtime' | 'seed' | 'scriptSeed' | 'run'>
  > {
  readonly batch?: number
  readonly isExecutor?: boolean
  readonly absent?: string[]
}

/** Follows the protocol as the Python package does. Items are keys, separated by spaces. */
class Script {
  readonly sent: string[] = []
  readonly notices: string[] = []
  reused: Extract<Awaited<ReturnType<Runs['join']>>, { type: 'joined' }>['reused'] = []
  view: RunJoin['view'] = { length: 0 }
  readonly #calls: Call[] = []
  readonly #agent: Agent
  readonly #settings: Settings
  readonly #run
  #seen = 0

  constructor(agent: Agent, settings: Settings = {}) {
    const { script = 'a.py', resume = true, runtime = '1', seed = '1', run = `${processes++}/0` } = settings
    this.#agent = agent
    this.#settings = settings
    this.#run = { run, script, resume, runtime, seed, scriptSeed: settings.scriptSeed, work: 'work' }
  }

  get job(): string {
    return this.view.job ?? ''
  }

  /** Returns the calls that remain to be sent. */
  async add(items: string): Promise<Call[]> {
    const calls = items.split(' ').map((key, i): Call => [key, this.#calls.length + i])
    this.#calls.push(...calls)
    return this.join(calls, false)
  }

  async join(calls: Call[], isComplete: boolean, more: Partial<RunJoin> = {}): Promise<Call[]> {
    const { options = {}, isExecutor, absent = [] } = this.#settings
    const request = { ...this.#run, options, view: this.view, calls, isComplete: isComplete || !isExecutor }
    const response = await this.#agent.runs.join({ ...request, ...more })
    if (response.type === 'scripts') return this.join(calls, isComplete, { ...more, absentScripts: absent })
    if (response.type === 'earlier-calls')
      return this.join(calls, isComplete, { earlier: this.#calls.filter((call) => !calls.includes(call)) })
    this.notices.push(...response.notices.map(({ phrase }) => withFlags(phrase)))
    ;({ view: this.view, seen: this.#seen, reused: this.reused } = response)
    const supplied = response.reused.flatMap(({ tasks }) => tasks.flatMap(({ positions }) => positions))
    return calls.filter(([, position]) => !supplied.includes(position))
  }

  async submit(calls: Call[], idempotencyKey?: string): Promise<void> {
    if (calls.length === 0) return
    const { options = {}, batch = 1 } = this.#settings
    const tasks = [...Map.groupBy(calls, (_, i) => Math.floor(i / batch)).values()].map((task) => ({
      keys: task.map(([key]) => key),
      positions: task.map(([, position]) => position),
    }))
    const replaces = this.reused.map(({ id }) => id)
    const continuation = { ...this.#run, view: this.view, seen: this.#seen, replaces, causes: [] }
    try {
      const run = { options, program: '', label: 'f', args: [], tasks, continuation }
      const { id } = await this.#agent.runs.submit({ ...run, ...(idempotencyKey && { idempotencyKey }) })
      this.view = { job: id, ...this.view }
      this.sent.push(...calls.map(([key]) => key))
    } catch (error) {
      if (errorCode(error) !== 'job/changed') throw error
      const earlier = this.#calls.filter(([key]) => !calls.some((call) => call[0] === key))
      await this.submit(await this.join(calls, false, { earlier }))
    }
  }
}

/** Runs a script with one group for each text, and returns it with its job's calls. */
async function run(agent: Agent, groups: string | string[], settings: Settings = {}) {
  const script = new Script(agent, { isExecutor: Array.isArray(groups), ...settings })
  for (const group of [groups].flat()) await script.submit(await script.add(group))
  if (script.view.length > [groups].flat().join(' ').split(' ').length) await script.join([], true, {})
  const { job, sent, notices, reused } = script
  return { script, job, reused, sent: sent.join(' '), notices: notices.join('\n'), stored: agent.read(job) }
}

describe('a map', () => {
  it('CMP-24 continues its job with added and reordered items, also after a restart of the agent', async () => {
    const agent = new Agent()
    agent.state = 'running'
    await run(agent, 'a b c', { batch: 2 })
    agent.restart()
    expect(await run(agent, 'd c b a')).toMatchObject({
      job: 'job0',
      sent: 'd',
      stored: 'd c b a',
      notices: expect.stringMatching(/^Continuing job job0: 3 of 4 items were sent before\. For a new job/),
    })
  })

  it('CMP-24 may edit a failed item, but gets a job of its own if it lacks another', async () => {
    const agent = new Agent()
    await run(agent, 'a !b c')
    expect(await run(agent, 'a b c')).toMatchObject({ job: 'job0', sent: 'b', stored: 'a b c' })
    const other = await run(agent, 'c d a')
    expect(other).toMatchObject({ job: 'job2', sent: 'd', stored: 'c d a' })
    expect(other.notices).toMatch(/job0 also has items.*\nReusing 2 results of job job0/)
    expect([agent.read('job0'), agent.get('job2').job?.series]).toEqual(['a b c', 'job0'])
    expect(await run(agent, 'a b c')).toMatchObject({ job: 'job0', sent: '' })
  })

  it("CMP-24 reuses only another job's finished tasks, and only those whose items it has", async () => {
    const agent = new Agent()
    await run(agent, 'a b c d', { batch: 2 })
    const shorter = await run(agent, 'a b c')
    expect(shorter).toMatchObject({ sent: 'c', stored: 'a b c' })
    expect(shorter.notices).toContain('Computing 1 finished item again')
    agent.state = 'running'
    const { job } = await run(agent, 'x y')
    expect(await run(agent, 'x', { options: { time: 5 } })).toMatchObject({ sent: 'x' })
    expect(agent.get(job).state).toBe('running')
  })

  it('CMP-24 replaces the calls that it sends again, once, even if the request is repeated', async () => {
    const agent = new Agent()
    await run(agent, 'a !b c', { batch: 3 })
    const { script } = await run(agent, 'a !b c')
    for (const _ of [1, 2]) await script.submit([['!b', 1]], 'key')
    expect([agent.read('job0'), agent.all.map(({ names }) => names)]).toEqual(['a !b c', [['0,x1,2'], ['1']]])
  })

  it('CMP-24 cancels the unfinished tasks that have other limits, and sends them again', async () => {
    const agent = new Agent()
    await run(agent, 'a')
    agent.state = 'running'
    await run(agent, 'a b')
    expect(await run(agent, 'a b', { options: { memoryMb: 2 } })).toMatchObject({ sent: 'b', stored: 'a b' })
    expect(agent.all.map(({ state }) => state)).toEqual(['finished', 'cancelled', 'running'])
  })

  it.each<[string, Settings, RegExp]>([
    ['with another name', { options: { name: 'n' } }, /^$/],
    ['with resume=False', { resume: false }, /^$/],
    ['as a repeated cell', { run: 'first/1' }, /^$/],
    ['with another runtime', { runtime: '2' }, /its Python runtime has changed/],
    ['as a copy of the script', { script: 'b.py' }, /belongs to a\\u\{1b\}\.py, which still exists/],
  ])('CMP-24 starts a new job %s', async (_, settings, notice) => {
    const agent = new Agent()
    const script = 'a\x1b.py'
    await run(agent, 'a', { run: 'first/0', script })
    const second = await run(agent, 'a', { script, ...settings })
    expect(second).toMatchObject({ job: 'job1', sent: 'a', notices: expect.stringMatching(notice) })
  })

  it('CMP-24 continues the job of a moved script, but only once in a process', async () => {
    const agent = new Agent()
    await run(agent, 'a')
    const moved = { script: 'b.py', absent: ['a.py'] }
    expect(await run(agent, 'a', { ...moved, run: 'kernel/0' })).toMatchObject({ job: 'job0', sent: '' })
    expect(await run(agent, 'a', { ...moved, script: 'c.py' })).toMatchObject({ job: 'job1' })
    expect(await run(agent, 'a', { ...moved, run: 'kernel/1' })).toMatchObject({ job: 'job2' })
  })

  it('CMP-24 accepts dates only until a script has received them', async () => {
    const agent = new Agent()
    await run(agent, 'a')
    expect((await run(agent, 'a')).reused).toMatchObject([{ acceptsDates: true }])
    await agent.annotateCampaign('job0', { job: { receivedDates: 'some' } })
    expect((await run(agent, 'a')).reused).toMatchObject([{ acceptsDates: false }])
    await agent.annotateCampaign('job0', { job: { receivedDates: 'all' } })
    expect(await run(agent, 'a')).toMatchObject({
      job: 'job1',
      notices: expect.stringContaining('the clock'),
    })
  })

  it('CMP-24 accepts unseeded numbers only at the position at which they were drawn', async () => {
    const agent = new Agent()
    const maxDraws = async (items: string, seed: string) =>
      (await run(agent, items, { seed })).reused.flatMap(({ tasks }) => tasks.map((task) => task.maxDraws))
    await run(agent, 'a b c')
    // A run that continues the job takes over its seed.
    expect(await maxDraws('a b c', '4')).toEqual([2, 2, 2])
    // It does not if calls have moved, since `c` would then draw the numbers that `b` had.
    expect(await maxDraws('a c b', '2')).toEqual([1, 0, 0])
    expect(await maxDraws('a', '3')).toEqual([0])
  })

  it('WSM-12 accepts no random numbers that follow from another seed of the script', async () => {
    const agent = new Agent()
    const maxDraws = async (seed: string, scriptSeed: string) =>
      (await run(agent, 'a', { seed, scriptSeed })).reused[0]?.tasks[0]?.maxDraws
    await run(agent, 'a', { scriptSeed: 'one' })
    expect([await maxDraws('2', 'one'), await maxDraws('3', 'two')]).toEqual([2, 0])
  })
})

describe('an executor', () => {
  it('CMP-24 continues its running job whatever its groups are', async () => {
    const agent = new Agent()
    agent.state = 'running'
    await run(agent, ['a b', 'c'], { batch: 2 })
    expect(await run(agent, ['a', 'd c b'])).toMatchObject({ job: 'job0', sent: 'd', stored: 'a d c b' })
  })

  it('CMP-24 leaves a job as it is once its calls differ, or if it ends early', async () => {
    const agent = new Agent()
    await run(agent, ['a', 'b c'])
    const other = await run(agent, ['a', 'x', 'c'])
    expect(other).toMatchObject({ sent: 'x', stored: 'a x c' })
    expect(other.notices).toContain('calls differ from those of job job0')
    const short = await run(agent, ['a'])
    expect(short).toMatchObject({ sent: '', stored: 'a' })
    expect(await run(agent, ['a'])).toMatchObject({ job: short.job })
    expect(await run(agent, ['a', 'b c'])).toMatchObject({ job: 'job0', sent: '', stored: 'a b c' })
    expect(agent.read(other.job)).toBe('a x c')
  })

  it('CMP-24 reads each campaign of its job a fixed number of times', async () => {
    const agent = new Agent()
    const calls = Array.from({ length: 30 }, (_, i) => `c${i}`)
    await run(agent, calls)
    agent.loads = 0
    expect(await run(agent, calls)).toMatchObject({ sent: '' })
    expect(agent.loads).toBeLessThan(2 * calls.length)
  })
})

describe('two scripts at once', () => {
  it('CMP-24 send equal items once, to one job', async () => {
    const agent = new Agent()
    agent.state = 'running'
    const runs = await Promise.all([run(agent, 'a b'), run(agent, 'a b')])
    expect(runs).toMatchObject([
      { job: 'job0', sent: 'a b' },
      { job: 'job0', sent: '', stored: 'a b' },
    ])
  })

  it('CMP-24 keep their own calls apart after a common beginning', async () => {
    const agent = new Agent()
    const scripts = [0, 1].map(() => new Script(agent, { isExecutor: true }))
    for (const script of scripts) await script.submit(await script.add('a'))
    const unsent = await Promise.all(scripts.map((script, i) => script.add(`b${i}`)))
    for (const [i, script] of scripts.entries()) await script.submit(unsent[i] ?? [])
    expect(scripts.map(({ job }) => agent.read(job))).toEqual(['a b0', 'a b1'])
  })
})

it.each<[(number | null)[], string]>([
  [[4, 5], '4'],
  [[4, null, null], '4,x2'],
  [[null, 3, 2, 1, 7, 8, 0], 'x1,3-1,7-8,0'],
])('CMP-24 a task with the positions %j is named %s', (positions, name) => {
  expect([formatPositions(positions), parsePositions(name, positions.length)]).toEqual([name, positions])
})
