import { spawn } from 'node:child_process'
import { benchmarkSize } from '@askee/core/testing'
import {
  createNativeExecutor,
  createPortableExecutor,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import { buildCountdownTask, buildTaskFromInstructions } from '../src/testing/index.ts'
import { isStopped, listLeafDescendants, readMainThreadCpuTime } from './processes.ts'
import {
  BENCHMARK_COMPONENTS,
  buildSmallExecutionRequest,
  collectSamples,
  measureDuration,
  quantile,
  withExecutor,
} from './sample.ts'

/** Quantiles of a measured duration, in milliseconds. */
export interface Quantiles {
  readonly median: number
  readonly p99: number
}

export interface TaskFreezeTimings {
  /** Time from calling `freeze` until all `TASKS` busy tasks are reported frozen. */
  readonly portable: Quantiles
  /** Freeze time with the native executor. Null if that executor is not built. */
  readonly native: Quantiles | null
  /** Baseline: time from sending SIGSTOP until `TASKS` busy Node child processes have stopped. */
  readonly bareNode: Quantiles
  /** Time from requesting a checkpoint until the task stops, for a task whose steps take several tenths of a second. */
  readonly cooperative: Quantiles
}

const TASKS = benchmarkSize(4, 1)
const SPIN = '(loop $again (br $again))'
const WARM_UP = 500
/** CPU time in nanoseconds that a frozen process may still be charged, because the kernel's accounting lags. */
const STILL = 500_000n
/** Loop iterations that take several tenths of a second, so that the checkpoint request arrives early in the first step. */
const STEP_TURNS = 300_000_000
const COOPERATIVE_SAMPLES = benchmarkSize(12, 1)
const sleep = (span: number) => new Promise((resolve) => setTimeout(resolve, span))

/**
 * Measures how long it takes to freeze all running tasks, and checks that they then use no CPU time.
 *
 * @throws Error if a frozen task kept running
 */
export async function measureFreezeTimes(samples = benchmarkSize(200, 1)): Promise<TaskFreezeTimings> {
  const binaries = locateNativeBinaries()
  return {
    bareNode: await stopBareNode(samples),
    portable: await freezeAll(createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0 }), samples),
    native:
      'missing' in binaries
        ? null
        : await freezeAll(createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0 }), samples),
    cooperative: await cooperate(createPortableExecutor(BENCHMARK_COMPONENTS, { niceness: 0 })),
  }
}

async function freezeAll(executor: Executor, samples: number): Promise<Quantiles> {
  const module = await buildTaskFromInstructions(SPIN)
  return withExecutor(executor, async () => {
    const executions = await Promise.all(
      Array.from({ length: TASKS }, () => executor.execute(buildSmallExecutionRequest(module))),
    )
    await sleep(WARM_UP)
    const spans = await collectSamples(samples, async () => {
      const span = await measureDuration(() => Promise.all(executions.map((one) => one.freeze())))
      await expectStill(listLeafDescendants(process.pid))
      await Promise.all(executions.map((one) => one.thaw()))
      await sleep(10)
      return span
    })
    await Promise.all(executions.map((one) => one.kill('measured')))
    return quantiles(spans)
  })
}

async function expectStill(pids: readonly number[]): Promise<void> {
  const before = pids.map(readMainThreadCpuTime)
  await sleep(5)
  pids.forEach((pid, index) => {
    const worked = (readMainThreadCpuTime(pid) ?? 0n) - (before[index] ?? 0n)
    if (worked > STILL) throw new Error(`expected a frozen process to use no CPU time, it used ${worked} ns`)
  })
}

async function stopBareNode(samples: number): Promise<Quantiles> {
  const children = Array.from({ length: TASKS }, () =>
    spawn(process.execPath, ['-e', 'for (;;);'], { env: {}, stdio: 'ignore' }),
  )
  try {
    await sleep(WARM_UP)
    const spans = await collectSamples(samples, async () => {
      const span = await measureDuration(async () => {
        for (const child of children) child.kill('SIGSTOP')
        while (!children.every((child) => isStopped(child.pid ?? 0))) await new Promise(setImmediate)
      })
      for (const child of children) child.kill('SIGCONT')
      await sleep(10)
      return span
    })
    return quantiles(spans)
  } finally {
    for (const child of children) child.kill('SIGKILL')
  }
}

async function cooperate(executor: Executor): Promise<Quantiles> {
  const module = await buildCountdownTask(STEP_TURNS)
  return withExecutor(executor, async () => {
    const spans = await collectSamples(COOPERATIVE_SAMPLES, async () => {
      const request = { ...buildSmallExecutionRequest(module), input: Uint8Array.of(200) }
      const execution = await executor.execute({
        ...request,
        limits: { ...request.limits, outputBytes: 4096 },
      })
      await sleep(100)
      return measureDuration(async () => {
        await execution.checkpoint()
        await execution.outcome
      })
    })
    return quantiles(spans)
  })
}

function quantiles(spans: readonly number[]): Quantiles {
  return { median: quantile(spans, 0.5), p99: quantile(spans, 0.99) }
}

if (import.meta.main) console.dir(await measureFreezeTimes(), { depth: 4 })
