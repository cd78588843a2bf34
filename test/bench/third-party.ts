/**
 * M-19: CPU time of third-party programs as tasks, divided by that of their native builds and of the same modules on bare V8.
 * Compiling is left out of these ratios and reported in seconds, because a long task hardly pays for it.
 */
import { mkdtempDisposableSync, readFileSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Fuel, utf8 } from '@askee/core'
import { IS_SMOKE_RUN } from '@askee/core/testing'
import { chooseExecutor, createPortableExecutor, type Executor } from '@askee/sandbox'
import { decodeProgramOutput, encodeProgramInput, prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { BENCHMARK_COMPONENTS, withExecutor } from '../../packages/sandbox/bench/sample.ts'
import { BENCHMARK_PROGRAMS, HELD_OUT_PROGRAMS } from '../platform/programs/benchmarks.ts'
import { type BuiltProgram, buildProgram, findMissingBuildTools } from '../platform/programs/build.ts'
import { type ProgramJob, selectPrograms } from '../platform/programs/catalog.ts'
import { assertSameResult, runJobTimed, type TimedResult } from '../platform/programs/run.ts'
import { pinToOneCpu } from './affinity.ts'
import type { BenchmarkReport, BenchmarkResult, ProgressLogger, Table } from './measure.ts'
import { buildSmallProgram } from './small-program.ts'
import { geometricMean, median } from './statistics.ts'

const MIB = 1024 * 1024
const LIMITS = {
  fuel: (9n * 10n ** 15n) as Fuel,
  memoryBytes: 2048 * MIB,
  outputBytes: 16 * MIB,
  wallTime: 3_600_000,
}

/**
 * Runs a module with Node's own WASI: without Askee's adapter, instrumentation or sandbox. It writes the milliseconds of CPU time
 * after compiling to the file that its first argument names.
 */
const BARE_V8 = `
  const [fs, [, timeFile, ...args]] = [require('node:fs'), process.argv]
  const wasi = new (require('node:wasi').WASI)({ version: 'preview1', args, preopens: { '/': '.' } })
  const module = new WebAssembly.Module(fs.readFileSync(args[0]))
  const compiled = process.cpuUsage()
  process.exitCode = wasi.start(new WebAssembly.Instance(module, wasi.getImportObject()))
  const { user, system } = process.cpuUsage(compiled)
  fs.writeFileSync(timeFile, String((user + system) / 1000))`
const EAGER_COMPILATION = ['--no-liftoff', '--no-wasm-lazy-compilation']

/** The ways to run a program. `Askee` reuses the process and the compiled code of an earlier task, and `first task` does not. */
const EVERY_ROUND = ['Askee', 'first task', 'native', 'bare V8'] as const
const VARIANTS = [...EVERY_ROUND, 'control'] as const
type Variant = (typeof VARIANTS)[number]

/** A program's median CPU time in each variant, in milliseconds. */
type Row = { readonly name: string } & Readonly<Record<Variant, number>>

const BOUNDS = { native: { least: 1.7, aim: 1.4 }, 'bare V8': { least: 1.3, aim: 1.1 } }

export interface ThirdPartyOptions {
  readonly rounds: number
  /** Size factor of the inputs. At 1, a native build takes a few seconds of CPU time. */
  readonly scale: number
  /** Names from test/platform/programs/benchmarks.ts; empty for all. */
  readonly programs: readonly string[]
}

/**
 * Measures M-19: the CPU time of third-party programs as tasks, relative to their native builds.
 * @throws Error if an output differs from the native one, or a program cannot have checkpoints
 */
export async function measureThirdPartyPrograms(
  log: ProgressLogger,
  { rounds, scale, programs }: ThirdPartyOptions,
): Promise<BenchmarkReport | null> {
  const missing = IS_SMOKE_RUN ? [] : findMissingBuildTools('g++', 'go', 'cargo')
  if (missing.length > 0) {
    log(`M-19: skipped, missing ${missing.join(', ')}`)
    return null
  }
  log(`M-19: third-party programs ÷ native, ${rounds} rounds, load ${loadavg()[0]?.toFixed(1)} …`)
  const built: BuiltProgram[] = []
  if (IS_SMOKE_RUN) built.push(buildSmallProgram())
  else
    for (const program of selectPrograms(programs, BENCHMARK_PROGRAMS))
      built.push(await buildProgram(program, log))
  const rows: Row[] = []
  const unpin = pinToOneCpu()
  try {
    log('| program | native, s | bare V8, s | Askee, s | compiling, s | ÷ native | ÷ bare V8 |')
    for (const program of built) {
      const row = await measureProgram(program, program.job(scale), rounds)
      const { native, 'bare V8': bare, Askee: askee } = row
      const times = [native, bare, askee, compileTimeOf(row)].map((time) => time / 1000)
      const figures = [...times, askee / native, askee / bare]
      log(`| ${row.name} | ${figures.map((figure) => figure.toFixed(2)).join(' | ')} |`)
      rows.push(row)
    }
  } finally {
    unpin()
  }
  const heldOut = rows.filter((row) => HELD_OUT_PROGRAMS.some(({ name }) => name === row.name))
  const means = (group: readonly Row[], noun: string): BenchmarkResult[] =>
    (['native', 'bare V8'] as const).map((base) => ({
      ...summarize(group, base, `geometric mean of ${group.length} ${noun}`, geometricMean),
      isInUserTable: group === rows && base === 'native',
    }))
  const results = [
    ...means(rows, 'programs'),
    ...(heldOut.length > 0 ? means(heldOut, 'held-out programs') : []),
    { ...summarize(rows, 'bare V8', 'worst program', (ratios) => Math.max(...ratios)), least: 1.6, aim: 1.6 },
  ]
  return { results, userTable: tabulate(rows) }
}

/** Includes starting the task's process. Noise can exceed it for a small program. */
function compileTimeOf(row: Row): number {
  return Math.max(0, row['first task'] - row.Askee)
}

function tabulate(rows: readonly Row[]): Table {
  const slowdowns = (group: readonly Row[]): string[] =>
    (['native', 'bare V8'] as const).map(
      (base) => `${geometricMean(group.map((row) => row.Askee / row[base])).toFixed(2)} ×`,
    )
  const seconds = (milliseconds: number, digits = 2): string => `${(milliseconds / 1000).toFixed(digits)} s`
  return [
    ['program', 'native', 'as a task', 'slowdown', 'against bare V8', 'compiling, once'],
    ['**geometric mean**', '', '', ...slowdowns(rows).map((text) => `**${text}**`), ''],
    ...rows
      .toSorted((a, b) => b.Askee / b.native - a.Askee / a.native)
      .map((row, rank) => [
        rank === 0 ? `${row.name} (the worst)` : row.name,
        seconds(row.native),
        seconds(row.Askee),
        ...slowdowns([row]),
        seconds(compileTimeOf(row), 1),
      ]),
  ]
}

/** Divides each program's CPU time by that of the variant `base`, and combines the ratios. */
function summarize(
  rows: readonly Row[],
  base: keyof typeof BOUNDS,
  what: string,
  combine: (ratios: number[]) => number,
): BenchmarkResult {
  const ratio = (variant: Variant): number => combine(rows.map((row) => row[variant] / row[base]))
  return {
    id: 'M-19',
    what: `CPU time with checkpoints, without compiling ÷ ${base}, ${what}`,
    value: ratio('Askee'),
    unit: '×',
    ...BOUNDS[base],
    better: 'lower',
    references: [
      { what: 'bare V8', value: ratio('bare V8') },
      { what: 'with compiling', value: ratio('first task') },
    ],
    control: { what: "V8's baseline compiler alone", value: ratio('control') },
  }
}

/** The variants of a round share one CPU in time slices, because a virtual CPU's speed changes by a third within seconds. */
async function measureProgram(program: BuiltProgram, job: ProgramJob, rounds: number): Promise<Row> {
  const runTaskOn = await createTaskRunner(program, job)
  const runOnNew = (executor: Executor): Promise<TimedResult> => withExecutor(executor, runTaskOn)
  // The default policy runs long tasks on V8, but could move a short one to wasmtime, which would compile it again.
  const createSandbox = (): Executor =>
    chooseExecutor(BENCHMARK_COMPONENTS, { policy: 'v8', priority: 'normal' })
  const times: Record<Variant, number[]> = {
    Askee: [],
    'first task': [],
    native: [],
    'bare V8': [],
    control: [],
  }
  for (let round = 1; round <= rounds; round++) {
    await withExecutor(createSandbox(), async (warm) => {
      const runners: Record<Variant, () => Promise<TimedResult>> = {
        Askee: () => runTaskOn(warm),
        'first task': () => runOnNew(createSandbox()),
        native: () => runJobTimed([program.native], job),
        'bare V8': () => runOnBareV8(program, job),
        control: () =>
          runOnNew(
            createPortableExecutor(BENCHMARK_COMPONENTS, { niceness: 0, v8Flags: ['--liftoff-only'] }),
          ),
      }
      const { result: received } = await runTaskOn(warm)
      const runs = (round === 1 ? VARIANTS : EVERY_ROUND).map(async (variant) => {
        const { result, cpuTime } = await runners[variant]()
        assertSameResult(job, result, received, `${program.name}, a task against ${variant}`)
        times[variant].push(cpuTime)
      })
      await Promise.all(runs)
    })
  }
  const medians = VARIANTS.map((variant) => [variant, median(times[variant])])
  return { name: program.name, ...Object.fromEntries(medians) }
}

async function runOnBareV8({ wasm }: BuiltProgram, job: ProgramJob): Promise<TimedResult> {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'askee-bench-'))
  const timeFile = join(folder.path, 'time')
  const command = [process.execPath, ...EAGER_COMPILATION, '-e', BARE_V8, timeFile, wasm]
  const { result } = await runJobTimed(command, job)
  return { result, cpuTime: Number(readFileSync(timeFile, 'utf8')) }
}

async function createTaskRunner(
  program: BuiltProgram,
  job: ProgramJob,
): Promise<(executor: Executor) => Promise<TimedResult>> {
  const { memoryBytes } = LIMITS
  const task = await prepareTask(readFileSync(program.wasm), {
    memoryBytes,
    input: 'described',
    stack: 'deep',
  })
  const { bytes: module, withoutCheckpoints } = instrument(task.module, {
    maxMemoryBytes: memoryBytes,
    checkpoints: true,
  })
  if (withoutCheckpoints !== undefined)
    throw new Error(`${program.name} has no checkpoints: ${withoutCheckpoints}`)
  const input = encodeProgramInput({
    args: [program.name, ...job.args],
    files: Object.entries(job.files).map(([path, text]) => ({ path, bytes: utf8(text) })),
    seed: new Uint8Array(8),
  })
  return (executor) => runTask(executor, module, input, job)
}

async function runTask(
  executor: Executor,
  module: Uint8Array,
  input: Uint8Array,
  { resultFile }: ProgramJob,
): Promise<TimedResult> {
  const execution = await executor.execute({ module, input, limits: LIMITS, series: 'M-19' })
  const outcome = await execution.outcome
  if (outcome.kind !== 'completed')
    throw new Error(
      `expected a result, received ${outcome.kind === 'fault' ? outcome.message : outcome.kind}`,
    )
  const { stdout, files, exitCode } = decodeProgramOutput(outcome.result.output)
  if (exitCode !== 0) throw new Error(`expected exit code 0, received ${outcome.result.trap ?? exitCode}`)
  const bytes = resultFile === undefined ? stdout : files.find(({ path }) => path === resultFile)?.bytes
  if (bytes === undefined) throw new Error(`expected the task to create ${resultFile}`)
  return { result: Buffer.from(bytes).toString('latin1'), cpuTime: (await execution.usage()).cpuTime }
}
