import { spawn } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { systemTimers } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import {
  createNativeExecutor,
  createPortableExecutor,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import { buildTaskFromInstructions } from '../src/testing/wat.ts'
import { BUBBLEWRAP_PATH } from './death.ts'
import {
  BENCHMARK_COMPONENTS,
  buildSmallExecutionRequest,
  collectSamples,
  measureDuration,
  quantile,
  withExecutor,
} from './sample.ts'

/** Task start-up times in milliseconds, with `bareNode` as the baseline. */
export interface TaskStartupTimings {
  /** Median time from start to exit of an empty Node child. */
  readonly bareNode: number
  /** Median run time of `bwrap --unshare-all --ro-bind / / true`. Null if bubblewrap is not installed. */
  readonly bubblewrap: number | null
  /** Median time from `execute` to the result of a trivial task in a new process. */
  readonly cold: number
  /** Median time from `execute` to the result when a spare runner is ready (measurement M-5). */
  readonly warm: number
  readonly warmP95: number
  /** Start times of the native executor with the module already compiled. Null if it is not built. */
  readonly native: NativeStartupTimings | null
}

export interface NativeStartupTimings {
  /** Start time in milliseconds when a trivial module is compiled on every start. */
  readonly compiling: number
  /** Start time in milliseconds when a large module is compiled on every start. */
  readonly compilingMuch: number
  readonly cold: number
  readonly warm: number
  readonly warmP95: number
}

/** Pause between rounds, in milliseconds, during which a new spare runner starts. */
const PAUSE = 200
const MANY = benchmarkSize(1_000, 10)
/** Number of rounds with the large module; a rough figure is enough. */
const FEW = benchmarkSize(5, 1)

/** Measures task start-up time, `rounds` times for each configuration. */
export async function measureTaskStartTimes(rounds = benchmarkSize(25, 1)): Promise<TaskStartupTimings> {
  const module = await buildTaskFromInstructions(
    '(i32.store (i32.const 0) (i32.const 7)) (call $output_write (i32.const 0) (i32.const 4))',
  )
  const bare = await collectSamples(rounds, () => measureDuration(() => ended(process.execPath, ['-e', '0'])))
  const wrapped = existsSync(BUBBLEWRAP_PATH)
    ? await collectSamples(rounds, () =>
        measureDuration(() => ended(BUBBLEWRAP_PATH, ['--unshare-all', '--ro-bind', '/', '/', '/bin/true'])),
      )
    : null
  const cold = await starts(createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0 }), module, rounds, 0)
  const warm = await starts(
    createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 1 }),
    module,
    rounds,
    PAUSE,
  )
  return {
    bareNode: quantile(bare, 0.5),
    bubblewrap: wrapped === null ? null : quantile(wrapped, 0.5),
    cold: quantile(cold, 0.5),
    warm: quantile(warm, 0.5),
    warmP95: quantile(warm, 0.95),
    native: await measureNative(module, rounds),
  }
}

async function measureNative(module: Uint8Array, rounds: number): Promise<NativeStartupTimings | null> {
  const binaries = locateNativeBinaries()
  if ('missing' in binaries) return null
  const directory = await mkdtemp(join(tmpdir(), 'askee-bench-'))
  const cache = { directory, key: new Uint8Array(32).fill(1) }
  try {
    const compiling = await starts(
      createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0 }),
      module,
      rounds,
      0,
    )
    const cold = await starts(
      createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, cache, spares: 0 }),
      module,
      rounds,
      0,
    )
    const warm = await starts(
      createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, cache, spares: 1 }),
      module,
      rounds,
      PAUSE,
    )
    const much = await starts(
      createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0 }),
      await largeTask(),
      FEW,
      0,
    )
    return {
      compiling: quantile(compiling, 0.5),
      compilingMuch: quantile(much, 0.5),
      cold: quantile(cold, 0.5),
      warm: quantile(warm, 0.5),
      warmP95: quantile(warm, 0.95),
    }
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
}

/** Builds a trivial task with many unused functions. */
function largeTask(): Promise<Uint8Array> {
  const one = `(func (param i32 i32) (result i32) (local i32)
    (loop (local.set 2 (i32.add (local.get 2) (i32.mul (local.get 0) (i32.load (local.get 1)))))
      (br_if 0 (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 3))) (i32.const 1000))))
    (i32.xor (local.get 2) (local.get 1)))`
  return buildTaskFromInstructions('(i32.store (i32.const 0) (i32.const 7))', one.repeat(MANY))
}

function starts(executor: Executor, module: Uint8Array, rounds: number, pause: number): Promise<number[]> {
  return withExecutor(executor, async () => {
    await runOnce(executor, module)
    return collectSamples(rounds, async () => {
      if (pause > 0) await systemTimers.sleep(pause)
      return measureDuration(() => runOnce(executor, module))
    })
  })
}

async function runOnce(executor: Executor, module: Uint8Array): Promise<void> {
  const outcome = await (await executor.execute(buildSmallExecutionRequest(module))).outcome
  if (outcome.kind !== 'completed') throw new Error(`expected a result, received ${JSON.stringify(outcome)}`)
}

function ended(file: string, args: readonly string[]): Promise<void> {
  return new Promise((resolve) => {
    spawn(file, args, { env: {}, cwd: '/', stdio: 'ignore' }).once('exit', () => resolve())
  })
}

if (import.meta.main) console.log(await measureTaskStartTimes())
