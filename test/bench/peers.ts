import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process'
import { once } from 'node:events'
import { copyFileSync, mkdirSync, readdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { benchmarkSize } from '@askee/core/testing'
import { raiseNestedSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { toolchainCachePath } from '../../packages/toolchain/src/cache.ts'
import { askee, waitForCommandExit } from '../fixtures/askee.ts'
import { assertOutputs, buildFifths, writeInputs } from '../fixtures/fifths.ts'
import { AgentMeshFixture } from '../fixtures/mesh.ts'
import { PythonEnvironment } from '../platform/python/environment.ts'
import { CpuTimeMeter } from './cpu-time.ts'
import {
  type BenchmarkReport,
  type BenchmarkResult,
  formatFigure,
  type ProgressLogger,
  type Table,
} from './measure.ts'
import { measureCryptographicFloor } from './peers-floor.ts'
import { PreparationMemory, waitForRestart } from './peers-memory.ts'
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

const PYTHON_RUNS = ['first', 'warm', 'optimizer', 'memory']
const RUNS = ['trivial', 'large', ...PYTHON_RUNS]
/** The comparisons that users see, with the title of each one's row. */
const USER_ROWS: Readonly<Record<string, string>> = {
  'a trivial task': 'a trivial task among 1,000',
  'a large task': 'a task with 50 MB in and 10 MB out',
  'the first scikit-learn result': 'the first scikit-learn result on a new worker',
  'a warm call': 'one Python call on a worker that is ready',
  differential_evolution: "SciPy's `differential_evolution`",
}

/**
 * M-31: CPU time on one own machine with two slots, divided by Dask's in the same run.
 * @param runs a subset of `RUNS`. A smoke run leaves Python functions out
 */
export async function measurePeers(
  log: ProgressLogger,
  runs: readonly string[] = benchmarkSize(RUNS, ['trivial', 'large']),
): Promise<BenchmarkReport> {
  const unknown = runs.find((run) => !RUNS.includes(run))
  if (unknown !== undefined) throw new Error(`expected any of ${RUNS.join(', ')}, received ${unknown}`)
  return compareSchedulers(log, runs)
}

function tabulate(comparisons: ReadonlyMap<string, Costs>): Table {
  const names = ['Askee', 'Dask', 'GNU parallel']
  const format = (cost?: Cost): string => (cost === undefined ? '' : `${formatFigure(cost.cpu)} s`)
  const rows = [...comparisons]
    .filter(([what]) => what in USER_ROWS)
    .map(([what, costs]) => [USER_ROWS[what] ?? what, ...names.map((name) => format(costs.get(name)))])
  return [['work', ...names], ...rows]
}

async function compareSchedulers(log: ProgressLogger, runs: readonly string[]): Promise<BenchmarkReport> {
  if (!isInstalled('parallel')) throw new Error('M-31 needs GNU parallel')
  const hasPython = runs.some((run) => PYTHON_RUNS.includes(run))
  const mesh = new AgentMeshFixture()
  const schedulers: Scheduler[] = []
  // The peers' tasks do not give way to other programs either.
  const stopRaising = raiseNestedSandboxPriority()
  try {
    log(`M-31: installing Dask${hasPython ? ' and scikit-learn' : ''} …`)
    const lab = await Lab.create(mesh.directory, log, hasPython)
    const own = await startAskee(mesh, lab.python)
    schedulers.push(own, await startDask(mesh.directory, lab.python), useParallel())
    if (isInstalled('condor_master')) schedulers.push(await startCondor(mesh.directory))
    const results: BenchmarkResult[] = []
    if (runs.includes('trivial')) results.push(await measureTrivialTasks(lab, schedulers))
    if (runs.includes('large')) results.push(await measureLargeTasks(lab, schedulers))
    const report = (): BenchmarkReport => ({ results, userTable: tabulate(lab.comparisons) })
    if (!hasPython) return report()
    using memory = new PreparationMemory(own.daemons[1] ?? 0)
    await logFunctionCosts(lab, schedulers.slice(0, 2), runs)
    if (!runs.includes('memory')) return report()
    results.push(memory.report('short Python tasks'))
    using _client = lab.start([...(own.python ?? []), 'spin'])
    await waitForRestart(own.researcher)
    results.push(memory.report('a Python task that gets checkpoints'))
    return report()
  } finally {
    stopRaising()
    for (const scheduler of schedulers) await scheduler.stop()
    await mesh.stop()
  }
}

async function measureTrivialTasks(lab: Lab, schedulers: readonly Scheduler[]): Promise<BenchmarkResult> {
  const lone = await lab.compare('the first trivial task', schedulers, (one) => lab.runProgram(one, 1, false))
  const countFor = ({ name }: Scheduler): number =>
    Math.min(TRIVIAL_TASKS, name === 'HTCondor' ? CONDOR_TRIVIAL_TASKS : Infinity)
  const costs = await lab.compare('a trivial task', schedulers, (one) =>
    lab.runProgram(one, countFor(one), false),
  )
  return rate('a trivial task among 1,000', costs, { least: 1, aim: 0.5 }, [
    'a command for each task',
    lone.get('Askee') as Cost,
  ])
}

async function measureLargeTasks(lab: Lab, schedulers: readonly Scheduler[]): Promise<BenchmarkResult> {
  const lone = await lab.compare('the first large task', schedulers, (one) => lab.runProgram(one, 1, true))
  const costs = await lab.compare('a large task', schedulers, (one) => lab.runProgram(one, LARGE_TASKS, true))
  const result = rate('a task with 50 MB in and 10 MB out', costs, { least: 7, aim: 3 }, [
    'a command for each task',
    lone.get('Askee') as Cost,
  ])
  const floor =
    measureCryptographicFloor(INPUT_BYTES, INPUT_BYTES / 5, lab.log) / (costs.get('Dask') as Cost).cpu
  return {
    ...result,
    references: [...result.references, { what: "Askee's hashes and ciphers alone", value: floor }],
  }
}

/** These costs have no targets. */
async function logFunctionCosts(
  lab: Lab,
  schedulers: readonly Scheduler[],
  runs: readonly string[],
): Promise<void> {
  const answers = new Map<string, number>()
  const runClient = (work: string) => (scheduler: Scheduler) =>
    lab.measure(scheduler, 1, async () => {
      const answer = Number(await lab.run([...(scheduler.python ?? []), work]))
      const expected = answers.get(work) ?? answer
      if (!(Math.abs(answer - expected) < 1e-9)) throw new Error(`${work}: got ${answer} and ${expected}`)
      answers.set(work, answer)
    })
  // It prepares the runtime, so that every other row has the same start, whichever are selected.
  await lab.compare('the first scikit-learn result', schedulers, runClient('fit'))
  if (runs.includes('warm')) await lab.compare('a warm call', schedulers, (one) => lab.callRepeatedly(one))
  if (runs.includes('optimizer'))
    await lab.compare('differential_evolution', schedulers, runClient('optimize'))
  // It makes the snapshot that a lone first task does without.
  if (runs.includes('first'))
    await lab.compare('the second scikit-learn result', schedulers, runClient('fit'))
}

function rate(
  what: string,
  costs: Costs,
  bounds: Pick<BenchmarkResult, 'least' | 'aim'>,
  [control, bad]: [string, Cost],
): BenchmarkResult {
  const dask = costs.get('Dask') as Cost
  const ratioOf = (name: string): number | null => (costs.has(name) ? costs.get(name)!.cpu / dask.cpu : null)
  const duration = formatFigure((costs.get('Askee') as Cost).wall / dask.wall)
  const peers = costs.has('GNU parallel') ? ['Dask', 'GNU parallel', 'HTCondor'] : ['Dask']
  return {
    id: 'M-31',
    what: `${what}: CPU time ÷ Dask's (duration: ${duration} ×)`,
    value: ratioOf('Askee') as number,
    unit: '×',
    ...bounds,
    better: 'lower',
    references: peers.map((name) => ({ what: name, value: ratioOf(name) })),
    control: { what: control, value: bad.cpu / dask.cpu },
    isInUserTable: true,
  }
}

/** The folder in which all schedulers work, with the program, a Python environment, and empty caches. */
class Lab {
  readonly python: string
  /** The costs that `compare` has measured, by their description. */
  readonly comparisons = new Map<string, Costs>()
  readonly #folder: string
  readonly log: ProgressLogger
  readonly #env: NodeJS.ProcessEnv
  /** Every task has a new number, so that no result comes from a cache. */
  #nextNumber = 1

  private constructor(folder: string, log: ProgressLogger, hasPython: boolean) {
    const science = hasPython ? ['scipy', 'scikit-learn'] : []
    const environment = new PythonEnvironment(folder, ['dask[distributed]', ...science])
    this.python = join(folder, 'venv/bin/python')
    this.#folder = folder
    this.log = log
    this.#env = { ...environment.variables, ASKEE_CACHE: join(folder, 'cache') }
  }

  static async create(folder: string, log: ProgressLogger, hasPython: boolean): Promise<Lab> {
    const lab = new Lab(folder, log, hasPython)
    if (!buildFifths(folder)) throw new Error('M-31 needs clang and wasi-libc')
    copyFileSync(new URL('peers-client.py', import.meta.url), join(folder, 'peers-client.py'))
    // Neither side is charged for downloads, or for compiling its Python packages.
    await lab.run([lab.python, '-c', 'import askee, distributed.cli.dask_worker'])
    if (!hasPython) return lab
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
      this.log(`M-31: ${what} with ${scheduler.name}: ${times}`)
    }
    this.comparisons.set(what, costs)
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

  start([file = '', ...args]: readonly string[]): ChildProcessWithoutNullStreams {
    return spawn(file, args, { cwd: this.#folder, env: this.#env })
  }

  async run(command: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await waitForCommandExit(this.start(command))
    if (code !== 0) throw new Error(`${command[0]} ended with ${code}: ${stderr.slice(-2000)}`)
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

  async callRepeatedly({ python = [], daemons }: Scheduler): Promise<Cost> {
    const client = this.start([...python, 'calls'])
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
