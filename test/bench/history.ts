/** M-36: what a project's ended jobs cost its agent, side by side with 0.6.0. */
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { systemTimers } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { ASKEE_BIN_PATH } from '../fixtures/askee.ts'
import { buildFifths } from '../fixtures/fifths.ts'
import { AgentMeshFixture, type RunningAgent } from '../fixtures/mesh.ts'
import { buildReleasedVersion, RELEASE_0_6_0, shareNativeSandbox } from '../fixtures/released.ts'
import { readProcessCpuTime, readProcFile } from './cpu-time.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'

const FEW_JOBS = benchmarkSize(200, 2)
const SOME_JOBS = benchmarkSize(1200, 4)
const MANY_JOBS = benchmarkSize(2000, 8)
const MEASURED_JOBS = benchmarkSize(60, 1)
const STARTS = benchmarkSize(3, 1)
/** How many jobs run at once while a history grows. */
const CONCURRENCY = 8
/** How long after it is ready an agent's start is measured, so that deferred work counts. */
const SETTLING_MS = benchmarkSize(3000, 0)

interface StartCost {
  readonly cpuMs: number
  readonly memoryMb: number
}

/** A researcher's agent with one own machine, which runs jobs of one trivial task. */
class Project {
  readonly mesh = new AgentMeshFixture()
  readonly #main: string
  #requester!: RunningAgent
  #machine!: RunningAgent
  #module = ''
  #jobs = 0

  constructor(main: string) {
    this.#main = main
  }

  async open(): Promise<void> {
    assert(buildFifths(this.mesh.directory), 'clang and wasi-libc are missing')
    this.#requester = await this.mesh.start('requester', [], [], this.#main)
    this.#machine = await this.mesh.start('machine', [], ['--unattended', '--slots', '2'], this.#main)
    const [researcher, machine] = [this.#requester.client, this.#machine.client]
    const terms = { purpose: 'benchmark', kinds: ['scientific-compute' as const], private: { own: true } }
    const { id } = await machine.join((await researcher.createInvitation(terms)).link)
    await machine.agree(id, (await machine.review(id, {})).textDigest)
    const program = readFileSync(join(this.mesh.directory, 'fifths.wasm'))
    this.#module = (await researcher.prepareProgram(program, 64 * 2 ** 20)).module
  }

  async growTo(jobs: number): Promise<void> {
    const work = async (): Promise<void> => {
      while (this.#jobs < jobs) await this.runJob()
    }
    await Promise.all(Array.from({ length: CONCURRENCY }, work))
  }

  /** Makes the requests of a call from Python. */
  async runJob(): Promise<void> {
    const { client } = this.#requester
    const number = String(++this.#jobs)
    const { id } = await client.submitRun({
      options: {},
      program: { module: this.#module },
      args: ['fifths', number],
      tasks: [{}],
      job: {},
      idempotencyKey: number.padStart(32, '0'),
    })
    const events = await Array.fromAsync(client.results(id))
    assert.deepEqual(events.at(-1), { type: 'over', state: 'finished' })
    await client.annotateCampaign(id, { fetched: true })
  }

  /** The CPU time of the researcher's agent since its start, without its sandboxes. */
  readCpuMs(): number {
    return readProcessCpuTime(this.#requester.pid).own
  }

  /** Returns the medians of several starts. */
  async measureStart(): Promise<StartCost> {
    const costs: StartCost[] = []
    for (let i = 0; i < STARTS; i++) {
      await this.#requester.stop()
      this.#requester = await this.mesh.start('requester', this.#machine.addresses, [], this.#main)
      await systemTimers.sleep(SETTLING_MS)
      const { pid } = this.#requester
      const memoryMb = Number(/^RssAnon:\s+(\d+)/m.exec(readProcFile(`${pid}/status`))?.[1]) / 1000
      costs.push({ cpuMs: this.readCpuMs(), memoryMb })
    }
    assert.equal((await this.#requester.client.status()).campaigns.over, this.#jobs)
    return {
      cpuMs: median(costs.map(({ cpuMs }) => cpuMs)),
      memoryMb: median(costs.map(({ memoryMb }) => memoryMb)),
    }
  }
}

function buildRelease(): string {
  const released = buildReleasedVersion(RELEASE_0_6_0)
  shareNativeSandbox(released)
  return released.main
}

/** @param commands the `askee` commands of this version and of 0.6.0 */
export async function measureHistory(
  log: ProgressLogger,
  commands: readonly [string, string] = [ASKEE_BIN_PATH, buildRelease()],
): Promise<BenchmarkResult[]> {
  await using cleanup = new AsyncDisposableStack()
  cleanup.defer(raiseNestedSandboxPriority())
  const [now, released] = [new Project(commands[0]), new Project(commands[1])]
  for (const { mesh } of [now, released]) cleanup.defer(() => mesh.stop())
  const inBoth = <T>(step: (project: Project) => Promise<T>): Promise<[T, T]> =>
    Promise.all([step(now), step(released)])
  const measureStarts = async (jobs: number): Promise<[StartCost, StartCost]> => {
    await inBoth((project) => project.growTo(jobs))
    const costs = await inBoth((project) => project.measureStart())
    const [own, old] = costs.map(
      (one) => `${formatFigure(one.cpuMs)} ms and ${formatFigure(one.memoryMb)} MB`,
    )
    log(`M-36: a start with ${jobs} ended jobs takes ${own}; 0.6.0 takes ${old}`)
    return costs
  }

  await inBoth((project) => project.open())
  const few = await measureStarts(FEW_JOBS)
  await inBoth((project) => project.growTo(SOME_JOBS))
  const costs = await inBoth(async (project) => {
    const times: number[] = []
    for (let i = 0, before = project.readCpuMs(); i < MEASURED_JOBS; i++) {
      await project.runJob()
      const after = project.readCpuMs()
      times.push(after - before)
      before = after
    }
    return times
  })
  const meanOf = (times: number[]): number => times.reduce((sum, time) => sum + time, 0) / times.length
  const [own, old] = costs.map(
    (times) => `${formatFigure(meanOf(times))} ms (at worst ${formatFigure(Math.max(...times))})`,
  )
  log(`M-36: a job after ${SOME_JOBS} others takes ${own}; 0.6.0 takes ${old}`)
  const many = await measureStarts(MANY_JOBS)

  const common = { id: 'M-36', unit: '×', better: 'lower', references: [] } as const
  const growthOf = (what: string, field: keyof StartCost): BenchmarkResult => ({
    ...common,
    what: `${what} with 2,000 ended jobs ÷ that with 200`,
    value: many[0][field] / few[0][field],
    least: Number.POSITIVE_INFINITY,
    aim: 1.2,
    control: { what: '0.6.0', value: many[1][field] / few[1][field] },
  })
  return [
    {
      ...common,
      what: "the requester's CPU time for a job after 1,200 others ÷ 0.6.0's",
      value: meanOf(costs[0]) / meanOf(costs[1]),
      least: 0.75,
      aim: 0.55,
      control: { what: '0.6.0', value: 1 },
    },
    growthOf("CPU time of the requester's start", 'cpuMs'),
    growthOf("the requester's memory after a start", 'memoryMb'),
  ]
}
