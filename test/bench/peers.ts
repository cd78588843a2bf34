import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { benchmarkSize, IS_SMOKE_RUN } from '@askee/core/testing'
import { raiseSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { toolchainCachePath } from '../../packages/toolchain/src/cache.ts'
import { askee, waitForCommandExit } from '../e2e/askee.ts'
import { assertOutputs, buildFifths, writeInputs } from '../e2e/fifths.ts'
import { AgentMeshFixture } from '../e2e/mesh.ts'
import { PythonEnvironment } from '../python/environment.ts'
import { CpuTimeMeter, readPeakMb, watchSandbox } from './cpu-time.ts'
import { type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import {
  isInstalled,
  type Scheduler,
  startAskee,
  startCondor,
  startDask,
  useParallel,
} from './peers-systems.ts'

const INPUT_BYTES = benchmarkSize(50_000_000, 1_000_000)
const LARGE_TASKS = benchmarkSize(20, 2)
const TRIVIAL_TASKS = benchmarkSize(1000, 4)
/** HTCondor starts fewer than two tasks a second. */
const CONDOR_TRIVIAL_TASKS = 40
const WARM_UP_CALLS = 20
const WARM_CALLS = 100

/** CPU time of all processes and elapsed time, in seconds for each task or call. */
interface Cost {
  readonly cpu: number
  readonly wall: number
}
/** The cost with each scheduler, by its name. */
type Costs = Map<string, Cost>

/** M-31: CPU time on one own machine with two slots, divided by Dask's in the same run. A smoke run leaves Python functions out. */
export async function measurePeers(log: ProgressLogger): Promise<BenchmarkResult[]> {
  if (!isInstalled('parallel')) throw new Error('M-31 needs GNU parallel')
  const mesh = new AgentMeshFixture()
  const schedulers: Scheduler[] = []
  // The peers' tasks do not give way to other programs either.
  const stopRaising = raiseSandboxPriority()
  try {
    log('M-31: installing Dask and scikit-learn …')
    const lab = await Lab.create(mesh.directory, log)
    schedulers.push(await startAskee(mesh, lab.python))
    schedulers.push(await startDask(mesh.directory, lab.python), useParallel())
    if (isInstalled('condor_master')) schedulers.push(await startCondor(mesh.directory))
    const results = await measurePrograms(lab, schedulers)
    if (IS_SMOKE_RUN) return results
    const [requester = 0, volunteer = 0] = schedulers[0]?.daemons ?? []
    const children = watchSandbox(volunteer)
    results.push(...(await measureFunctions(lab, schedulers.slice(0, 2)).finally(children.stop)))
    const [agentMb, childMb] = [readPeakMb(volunteer), children.peak()]
    log(`M-31: peak memory of the requester's agent: ${formatFigure(readPeakMb(requester))} MB`)
    results.push({
      id: 'M-31',
      what: "peak memory of the volunteer's agent",
      value: agentMb,
      unit: 'MB',
      least: 500,
      aim: 300,
      better: 'lower',
      references: [{ what: 'its largest child process', value: childMb }],
      control: { what: 'both together', value: agentMb + childMb },
    })
    return results
  } finally {
    stopRaising()
    for (const scheduler of schedulers) await scheduler.stop()
    await mesh.stop()
  }
}

async function measurePrograms(lab: Lab, schedulers: readonly Scheduler[]): Promise<BenchmarkResult[]> {
  const lone = await lab.compare('the first trivial task', schedulers, (one) => lab.runProgram(one, 1, false))
  const trivial = await lab.compare('a trivial task', schedulers, (one) =>
    lab.runProgram(
      one,
      Math.min(TRIVIAL_TASKS, one.name === 'HTCondor' ? CONDOR_TRIVIAL_TASKS : Infinity),
      false,
    ),
  )
  const large = await lab.compare('a large task', schedulers, (one) => lab.runProgram(one, LARGE_TASKS, true))
  const alone = await lab.runProgram(schedulers[0] as Scheduler, 1, true)
  return [
    rate('a task with 50 MB in and 10 MB out', large, 2.5, ['a command for each task', alone]),
    rate('a trivial task among 1,000', trivial, 1, ['a command for each task', lone.get('Askee') as Cost]),
  ]
}

async function measureFunctions(lab: Lab, schedulers: readonly Scheduler[]): Promise<BenchmarkResult[]> {
  const answers = new Map<string, number>()
  const runClient = (work: string) => (scheduler: Scheduler) =>
    lab.measure(scheduler, 1, async () => {
      const answer = Number(await lab.run([...(scheduler.python ?? []), work]))
      const expected = answers.get(work) ?? answer
      if (!(Math.abs(answer - expected) < 1e-9)) throw new Error(`${work}: got ${answer} and ${expected}`)
      answers.set(work, answer)
    })
  const first = await lab.compare('the first scikit-learn result', schedulers, runClient('fit'))
  const warm = await lab.compare('a warm call', schedulers, (one) => lab.callRepeatedly(one))
  const optimizer = await lab.compare('differential_evolution', schedulers, runClient('optimize'))
  // It makes the snapshot that a lone first task does without, and appears only in the log.
  await lab.compare('the second scikit-learn result', schedulers, runClient('fit'))
  const cold = first.get('Askee') as Cost
  const plusCold = (costs: Costs): [string, Cost] => [
    'with the preparation of the runtime',
    { ...cold, cpu: cold.cpu + (costs.get('Askee')?.cpu ?? 0) },
  ]
  return [
    rate('the first scikit-learn result', first, 5, ['preparing the runtime twice', plusCold(first)[1]]),
    rate('a warm Python call', warm, 3, plusCold(warm)),
    rate('differential_evolution, 11 rounds', optimizer, 3, plusCold(optimizer)),
  ]
}

function rate(what: string, costs: Costs, least: number, [control, bad]: [string, Cost]): BenchmarkResult {
  const dask = costs.get('Dask') as Cost
  const ratioOf = (name: string): number | null => (costs.has(name) ? costs.get(name)!.cpu / dask.cpu : null)
  const duration = formatFigure((costs.get('Askee') as Cost).wall / dask.wall)
  const peers = costs.has('GNU parallel') ? ['Dask', 'GNU parallel', 'HTCondor'] : ['Dask']
  return {
    id: 'M-31',
    what: `${what}: CPU time ÷ Dask's (duration: ${duration} ×)`,
    value: ratioOf('Askee') as number,
    unit: '×',
    least,
    aim: 1,
    better: 'lower',
    references: peers.map((name) => ({ what: name, value: ratioOf(name) })),
    control: { what: control, value: bad.cpu / dask.cpu },
  }
}

/** The folder in which all schedulers work, with the program, a Python environment, and empty caches. */
class Lab {
  readonly python: string
  readonly #folder: string
  readonly #log: ProgressLogger
  readonly #env: NodeJS.ProcessEnv
  /** Every task has a new number, so that no result comes from a cache. */
  #nextNumber = 1

  private constructor(folder: string, log: ProgressLogger) {
    const science = IS_SMOKE_RUN ? [] : ['scipy', 'scikit-learn']
    const environment = new PythonEnvironment(folder, ['dask[distributed]', ...science])
    this.python = join(folder, 'venv/bin/python')
    this.#folder = folder
    this.#log = log
    this.#env = { ...environment.variables, ASKEE_CACHE: join(folder, 'cache') }
  }

  static async create(folder: string, log: ProgressLogger): Promise<Lab> {
    const lab = new Lab(folder, log)
    if (!buildFifths(folder)) throw new Error('M-31 needs clang and wasi-libc')
    copyFileSync(new URL('peers-client.py', import.meta.url), join(folder, 'peers-client.py'))
    // Neither side is charged for downloads, or for compiling its Python packages.
    await lab.run([lab.python, '-c', 'import askee, distributed.cli.dask_worker'])
    if (IS_SMOKE_RUN) return lab
    await lab.run([lab.python, '-c', 'import scipy.optimize, sklearn.datasets, sklearn.ensemble'])
    await askee(['runtime'])
    mkdirSync(join(folder, 'cache'))
    for (const name of readdirSync(toolchainCachePath()).filter((one) => /^wasi.python/.test(one)))
      symlinkSync(join(toolchainCachePath(), name), join(folder, 'cache', name))
    return lab
  }

  async compare(
    what: string,
    schedulers: readonly Scheduler[],
    work: (scheduler: Scheduler) => Promise<Cost>,
  ): Promise<Costs> {
    const costs: Costs = new Map()
    for (const scheduler of schedulers) {
      const { cpu, wall } = costs.set(scheduler.name, await work(scheduler)).get(scheduler.name) as Cost
      const times = `${formatFigure(1000 * cpu)} ms of CPU time, ${formatFigure(1000 * wall)} ms elapsed`
      this.#log(`M-31: ${what} with ${scheduler.name}: ${times}`)
    }
    return costs
  }

  /** Measures the scheduler's daemons, and the commands that end during `work`. */
  async measure(
    { daemons }: Pick<Scheduler, 'daemons'>,
    count: number,
    work: () => Promise<void>,
  ): Promise<Cost> {
    using meter = new CpuTimeMeter(daemons)
    const started = performance.now()
    await work()
    return { cpu: meter.read() / 1000 / count, wall: (performance.now() - started) / 1000 / count }
  }

  async run([file = '', ...args]: readonly string[]): Promise<string> {
    const child = spawn(file, args, { cwd: this.#folder, env: this.#env, stdio: ['ignore', 'pipe', 'pipe'] })
    const { code, stdout, stderr } = await waitForCommandExit(child)
    if (code !== 0) throw new Error(`${file} ended with ${code}: ${stderr.slice(-2000)}`)
    return stdout
  }

  async runProgram(scheduler: Scheduler, count: number, hasInputs: boolean): Promise<Cost> {
    const first = this.#nextNumber
    this.#nextNumber += count
    writeInputs(this.#folder, first, hasInputs ? count : 0, INPUT_BYTES)
    const command = scheduler.command({ first, count, hasInputs })
    const cost = await this.measure(scheduler, count, async () => void (await this.run(command)))
    assertOutputs(this.#folder, count, hasInputs)
    return cost
  }

  async callRepeatedly({ python: [file = '', ...args] = [], daemons }: Scheduler): Promise<Cost> {
    const client = spawn(file, [...args, 'calls'], { cwd: this.#folder, env: this.#env })
    client.stderr.resume()
    const closed = once(client, 'close')
    const answers = createInterface({ input: client.stdout })[Symbol.asyncIterator]()
    const call = async (count: number): Promise<void> => {
      client.stdin.write(`${count}\n`)
      const { value } = await answers.next()
      if (Number(value) !== (count * (count + 1)) / 2) throw new Error(`the calls returned ${value}`)
    }
    try {
      await call(WARM_UP_CALLS)
      return await this.measure({ daemons: [...daemons, client.pid ?? 0] }, WARM_CALLS, () =>
        call(WARM_CALLS),
      )
    } finally {
      client.stdin.end()
      await closed
    }
  }
}
