/**
 * M-19: CPU time of third-party programs as tasks, divided by that of their native builds. A task's time includes starting its
 * process and compiling its module, as for the first task of a campaign.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { loadavg, tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Fuel, utf8 } from '@askee/core'
import { IS_SMOKE_RUN } from '@askee/core/testing'
import { chooseExecutor, createPortableExecutor, type Executor, locateNativeBinaries } from '@askee/sandbox'
import { decodeProgramOutput, encodeProgramInput, prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { BENCHMARK_COMPONENTS, withExecutor } from '../../packages/sandbox/bench/sample.ts'
import { raiseSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'
import { type BuiltProgram, buildProgram, findMissingBuildTools } from '../programs/build.ts'
import { type ProgramJob, selectPrograms } from '../programs/catalog.ts'
import { runTimed, type TimedRun, writeJobFiles } from '../programs/run.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { buildSmallProgram } from './small-program.ts'
import { geometricMean, median } from './statistics.ts'

const MIB = 1024 * 1024
const LIMITS = {
  fuel: (9n * 10n ** 15n) as Fuel,
  memoryBytes: 2048 * MIB,
  outputBytes: 16 * MIB,
  wallTime: 3_600_000,
}

/** Runs a module with Node's own WASI: without Askee's adapter, instrumentation or sandbox. */
const BARE_V8 = `
  const wasi = new (require('node:wasi').WASI)({ version: 'preview1', args: process.argv.slice(1), preopens: { '.': '.' }, returnOnExit: false })
  const module = new WebAssembly.Module(require('node:fs').readFileSync(process.argv[1]))
  wasi.start(new WebAssembly.Instance(module, wasi.getImportObject()))`

type Variant = 'default' | 'wasmtime' | 'bare V8' | 'control'
type Runner = () => Promise<TimedRun>

export interface ThirdPartyOptions {
  readonly rounds: number
  /** Size factor of the inputs. At 1, a native build takes a few seconds of CPU time. */
  readonly scale: number
  /** Names from test/programs/catalog.ts; empty for all. */
  readonly programs: readonly string[]
}

/**
 * Measures M-19: the CPU time of third-party programs as tasks, relative to their native builds.
 * @throws Error if an output differs from the native one, or a program cannot have checkpoints
 */
export async function measureThirdPartyPrograms(
  log: ProgressLogger,
  { rounds, scale, programs }: ThirdPartyOptions,
): Promise<BenchmarkResult[]> {
  const missing = IS_SMOKE_RUN ? [] : findMissingBuildTools()
  if (missing.length > 0) {
    log(`M-19: skipped, missing ${missing.join(', ')}`)
    return []
  }
  log(`M-19: third-party programs ÷ native, ${rounds} rounds, load ${loadavg()[0]?.toFixed(1)} …`)
  const built: BuiltProgram[] = []
  if (IS_SMOKE_RUN) built.push(buildSmallProgram())
  else for (const program of selectPrograms(programs)) built.push(await buildProgram(program, log))
  const rows: ReadonlyMap<Variant, number>[] = []
  for (const program of built) rows.push(await measureProgram(program, program.job(scale), rounds, log))
  const variants = [...(rows[0]?.keys() ?? [])]
  const means = new Map(
    variants.map((variant) => [variant, geometricMean(rows.map((row) => row.get(variant) ?? Number.NaN))]),
  )
  log(`  geometric means: ${formatRatios(means)}`)
  return [
    {
      id: 'M-19',
      what: `CPU time with checkpoints on ÷ native gcc -O2, geometric mean of ${built.map(({ name }) => name).join(', ')}`,
      value: means.get('default') ?? Number.NaN,
      unit: '×',
      least: 1.5,
      aim: 1.25,
      better: 'lower',
      references: [
        { what: 'the unmodified modules on bare V8', value: means.get('bare V8') ?? null },
        { what: 'wasmtime only', value: means.get('wasmtime') ?? null },
      ],
      control: { what: "V8's baseline compiler alone", value: means.get('control') ?? Number.NaN },
    },
  ]
}

/**
 * Times the program in each variant (way of running it), and divides that CPU time by the native build's in the same round.
 * Returns each variant's median ratio. Only the `default` variant runs in every round; the others run once.
 */
async function measureProgram(
  program: BuiltProgram,
  job: ProgramJob,
  rounds: number,
  log: ProgressLogger,
): Promise<Map<Variant, number>> {
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  // At idle priority, tasks would hardly advance on a busy machine.
  const restorePriority = raiseSandboxPriority()
  try {
    writeJobFiles(job, folder)
    const runners = await createRunners(program, job, folder)
    const samples = new Map<Variant, number[]>([...runners.keys()].map((variant) => [variant, []]))
    for (let round = 1; round <= rounds; round++) {
      const native = await runTimed([program.native, ...job.args], folder)
      const ratios = new Map<Variant, number>()
      for (const [variant, run] of runners) {
        if (variant !== 'default' && round > 1) continue
        const { stdout, cpuTime } = await run()
        if (Buffer.compare(stdout, native.stdout) !== 0)
          throw new Error(`${program.name}: the output of ${variant} differs from the native output`)
        ratios.set(variant, cpuTime / native.cpuTime)
        samples.get(variant)?.push(cpuTime / native.cpuTime)
      }
      const seconds = (native.cpuTime / 1000).toFixed(2)
      log(`  ${program.name} ${round}/${rounds}: native ${seconds} s, ${formatRatios(ratios)}`)
    }
    const medians = new Map([...samples].map(([variant, values]) => [variant, median(values)]))
    if (rounds > 1) log(`  ${program.name} medians: ${formatRatios(medians)}`)
    return medians
  } finally {
    restorePriority()
    rmSync(folder, { recursive: true })
  }
}

async function createRunners(
  program: BuiltProgram,
  job: ProgramJob,
  folder: string,
): Promise<Map<Variant, Runner>> {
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
  // Each run gets a new executor, so nothing that was compiled or learned carries over.
  const asTask = (create: () => Executor): Runner => {
    return () => withExecutor(create(), (executor) => runTask(executor, module, input))
  }
  const runners = new Map<Variant, Runner>([
    ['default', asTask(() => chooseExecutor(BENCHMARK_COMPONENTS, { policy: 'best' }))],
    ['wasmtime', asTask(() => chooseExecutor(BENCHMARK_COMPONENTS, { policy: 'native' }))],
    ['bare V8', () => runTimed([process.execPath, '-e', BARE_V8, program.wasm, ...job.args], folder)],
    [
      'control',
      asTask(() =>
        createPortableExecutor(BENCHMARK_COMPONENTS, { niceness: 0, v8Flags: ['--liftoff-only'] }),
      ),
    ],
  ])
  if ('missing' in locateNativeBinaries()) runners.delete('wasmtime')
  return runners
}

async function runTask(executor: Executor, module: Uint8Array, input: Uint8Array): Promise<TimedRun> {
  const execution = await executor.execute({ module, input, limits: LIMITS })
  const outcome = await execution.outcome
  if (outcome.kind !== 'completed')
    throw new Error(
      `expected a result, received ${outcome.kind === 'fault' ? outcome.message : outcome.kind}`,
    )
  const { stdout, exitCode } = decodeProgramOutput(outcome.result.output)
  if (exitCode !== 0) throw new Error(`expected exit code 0, received ${outcome.result.trap ?? exitCode}`)
  return { stdout, cpuTime: (await execution.usage()).cpuTime }
}

function formatRatios(ratios: ReadonlyMap<Variant, number>): string {
  return [...ratios].map(([variant, ratio]) => `${variant} ${ratio.toFixed(2)}`).join(', ')
}
