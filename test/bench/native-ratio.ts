/**
 * M-3: the CPU time of an instrumented task in the sandbox, divided by the CPU time of the same algorithm in C at -O2. Both
 * times are user plus system time. The time of a run that does no work (process start and compilation) is subtracted from each.
 *
 * `node test/bench/native-ratio.ts [NAME [ROUNDS]]` runs only this benchmark.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Fuel } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import {
  createNativeExecutor,
  createPortableExecutor,
  type Executor,
  locateNativeBinaries,
} from '@askee/sandbox'
import { instrument } from '@askee/wasm'
import { BENCHMARK_COMPONENTS } from '../../packages/sandbox/bench/sample.ts'
import {
  compileProgram,
  findCompiler,
  type ProgramRunResult,
  runProgram,
} from '../../packages/workloads/bench/c-program.ts'
import { type BenchmarkCase, createBenchmarkCases } from '../../packages/workloads/bench/large-cases.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { geometricMean, median } from './statistics.ts'

type EngineName = 'native' | 'portable' | 'baseline'
type Runner = (input: Uint8Array) => Promise<ProgramRunResult>
type Engines = ReadonlyMap<EngineName, Executor>

interface Row {
  readonly name: string
  /** Median CPU time of the C program, in milliseconds. */
  readonly c: number
  /** For each engine, the task's CPU time divided by the C program's in each round. */
  readonly ratios: ReadonlyMap<EngineName, readonly number[]>
  /**
   * For each engine, the time of its fastest run divided by the time of the C program's fastest run. The fastest runs are the
   * most reliable, because other load on the machine can only slow a run down.
   */
  readonly fastest: ReadonlyMap<EngineName, number>
}

/** A fuel limit that no benchmark task reaches. */
const FUEL = (10n ** 15n) as Fuel
/** Wall-time limit in milliseconds. It is generous because the native executor runs tasks at idle priority. */
const WALL_TIME = 600_000
const OUTPUT_BYTES = 1 << 24
const LITERATURE = 1.5

/**
 * Measures the CPU time of sandboxed tasks relative to the same algorithms in C.
 * @returns null if there is no C compiler
 * @throws Error if a task's output differs from the C program's
 */
export async function measureSlowdownVersusNative(
  log: ProgressLogger,
  {
    rounds = benchmarkSize(5, 1),
    only = benchmarkSize('', 'lennard-jones'),
  }: { readonly rounds?: number; readonly only?: string } = {},
): Promise<BenchmarkResult | null> {
  const compiler = findCompiler()
  if (compiler === null) {
    log('M-3: skipped, there is no gcc on this machine')
    return null
  }
  log(`M-3: tasks compared with C, ${compiler}, load ${loadavg()[0]?.toFixed(1)} …`)
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  const engines = executors(log)
  try {
    for (const executor of engines.values()) await executor.start()
    const rows: Row[] = []
    for (const workload of createBenchmarkCases().filter(({ name }) => name.includes(only))) {
      const row = await measureCase(workload, compileProgram(workload.name, folder), engines, rounds)
      rows.push(row)
      log(formatRow(row))
    }
    const names = [...engines.keys()]
    const means = new Map(
      names.map((name) => [name, geometricMean(rows.map(({ ratios }) => median(ratios.get(name) ?? [])))]),
    )
    const fastest = names.map(
      (name) => [name, geometricMean(rows.map((row) => row.fastest.get(name) ?? Number.NaN))] as const,
    )
    log(
      `  geometric means: of the medians ${formatMeans(means)}; of fastest ÷ fastest ${formatMeans(fastest)}`,
    )
    return measureOf(means)
  } finally {
    for (const executor of engines.values()) await executor.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

function measureOf(means: ReadonlyMap<EngineName, number>): BenchmarkResult {
  const engine = means.has('native') ? 'native' : 'portable'
  return {
    id: 'M-3',
    what: `task in the sandbox (${engine} executor) ÷ same C at -O2, geometric mean of the workloads`,
    value: means.get(engine) ?? Number.NaN,
    unit: '×',
    least: 1.5,
    aim: 1.2,
    better: 'lower',
    references: [{ what: 'wasm engines on SPEC (literature, 2019)', value: LITERATURE }],
    control: { what: "V8's baseline compiler alone", value: means.get('baseline') ?? Number.NaN },
  }
}

function executors(log: ProgressLogger): Engines {
  const engines = new Map<EngineName, Executor>()
  const binaries = locateNativeBinaries()
  if ('missing' in binaries) log(`  no native executor: ${binaries.missing}`)
  else engines.set('native', createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0 }))
  // Normal priority shortens the wait and does not change the CPU time.
  const init = { spares: 0, niceness: 0 }
  engines.set('portable', createPortableExecutor(BENCHMARK_COMPONENTS, init))
  engines.set(
    'baseline',
    createPortableExecutor(BENCHMARK_COMPONENTS, { ...init, v8Flags: ['--liftoff-only'] }),
  )
  return engines
}

/**
 * Times one workload as a C program and on each engine, in alternation. The deliberately slow engine `baseline` runs only once.
 */
async function measureCase(
  workload: BenchmarkCase,
  program: string,
  engines: Engines,
  rounds: number,
): Promise<Row> {
  const module = instrument(await workload.module()).bytes
  const inC = async (input: Uint8Array): Promise<ProgramRunResult> => runProgram(program, input)
  const expected = (await inC(workload.input)).output
  const idleC = await idleTime(inC, workload.idle, rounds)
  const runners = new Map<EngineName, { run: Runner; idle: number }>()
  for (const [engine, executor] of engines) {
    const run: Runner = (input) => runTask(executor, module, input, workload.memoryBytes)
    runners.set(engine, { run, idle: await idleTime(run, workload.idle, engine === 'baseline' ? 1 : 3) })
  }
  const times: number[] = []
  const ratios = new Map<EngineName, number[]>([...engines.keys()].map((engine) => [engine, []]))
  const shortest = new Map<EngineName, number>()
  for (let round = 0; round < rounds; round++) {
    const c = (await inC(workload.input)).cpuTime - idleC
    times.push(c)
    for (const [engine, { run, idle }] of runners) {
      if (engine === 'baseline' && round > 0) continue
      const { output, cpuTime } = await run(workload.input)
      if (Buffer.compare(output, expected) !== 0)
        throw new Error(`${workload.name}: ${engine} and C disagree`)
      ratios.get(engine)?.push((cpuTime - idle) / c)
      shortest.set(engine, Math.min(cpuTime - idle, shortest.get(engine) ?? Number.POSITIVE_INFINITY))
    }
  }
  const fastest = new Map([...shortest].map(([engine, time]) => [engine, time / Math.min(...times)]))
  return { name: workload.name, c: median(times), ratios, fastest }
}

async function idleTime(run: Runner, input: Uint8Array, rounds: number): Promise<number> {
  const times: number[] = []
  for (let round = 0; round < rounds; round++) times.push((await run(input)).cpuTime)
  return median(times)
}

async function runTask(
  executor: Executor,
  module: Uint8Array,
  input: Uint8Array,
  memoryBytes: number,
): Promise<ProgramRunResult> {
  const limits = { fuel: FUEL, memoryBytes, outputBytes: OUTPUT_BYTES, wallTime: WALL_TIME }
  const execution = await executor.execute({ module, input, limits })
  const outcome = await execution.outcome
  if (outcome.kind !== 'completed' || outcome.result.trap !== null) {
    const seen = outcome.kind === 'completed' ? outcome.result.trap : JSON.stringify(outcome)
    throw new Error(`expected a result, received ${seen}`)
  }
  return { output: outcome.result.output, cpuTime: (await execution.usage()).cpuTime }
}

function formatRow({ name, c, ratios, fastest }: Row): string {
  const columns = [...ratios].map(([engine, values]) => {
    const spread =
      values.length > 1 ? ` (${Math.min(...values).toFixed(2)}–${Math.max(...values).toFixed(2)})` : ''
    return `${engine} ${median(values).toFixed(2)}${spread} fastest ${fastest.get(engine)?.toFixed(2)}`
  })
  return `  ${name.padEnd(20)} C ${c.toFixed(0).padStart(4)} ms  ${columns.join('  ')}`
}

function formatMeans(means: Iterable<readonly [EngineName, number]>): string {
  return [...means].map(([engine, mean]) => `${engine} ${mean.toFixed(2)}`).join(', ')
}

if (import.meta.main) {
  const [only = '', rounds = '5'] = process.argv.slice(2)
  const measure = await measureSlowdownVersusNative((text) => void process.stderr.write(`${text}\n`), {
    only,
    rounds: Number(rounds),
  })
  process.stdout.write(`${JSON.stringify(measure)}\n`)
}
