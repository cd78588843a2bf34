import { cpus } from 'node:os'
import { benchmarkSize } from '@askee/core/testing'
import { createFreezer, type Freezer } from '@askee/idle/freezer'
import { openTestDisplay, type TestDisplay } from '@askee/idle/freezer/testing'
import {
  createNativeExecutor,
  createPortableExecutor,
  createSandboxedV8Executor,
  type ExecutionRequest,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import { buildTaskFromInstructions } from '../src/testing/index.ts'
import { isStoppedOrStopping, listLeafDescendants, readMainThreadCpuTime } from './processes.ts'
import { BENCHMARK_COMPONENTS, buildSmallExecutionRequest, quantile, withExecutor } from './sample.ts'

/** Milliseconds from a mouse movement until all tasks are frozen. */
export interface InputFreezeLatency {
  readonly median: number
  readonly p99: number
  /** Number of measurements that may be too high, because other programs were using the CPU. */
  readonly disturbed: number
}

export interface InputFreezeResults {
  /** Results by executor name; null for an executor that is not built. */
  readonly executors: Readonly<Record<string, InputFreezeLatency | null>>
  /** Baseline: the latency if the agent itself freezes the tasks, and its event loop is blocked for a second. */
  readonly byAgent: number
}

const TASKS = benchmarkSize(4, 1)
const SPIN = '(loop $again (br $again))'
/** Time for the input watcher to connect to the display and for the tasks to start. */
const WARM_UP = 2000
/** Time limit of the tasks, in milliseconds. They must run until the benchmark ends, which takes minutes on a busy machine. */
const WALL_TIME = 1_800_000
const GIVE_UP = 2000
const STANDSTILL = benchmarkSize(1000, 10)
const START_LIMIT = 300_000
/** A process that has used more CPU time than this, in nanoseconds, is past start-up and is taken to be running a task. */
const BUSY = 300_000_000n
/** Minimum pause between samples. */
const PAUSE = 50
/** Interval in milliseconds between checks of whether the tasks have stopped. */
const POLL_INTERVAL = 0.1
/** A sample waits until other programs have used less than `share` of the CPU for `span` ms, but at most `timeout` ms. */
const QUIET = { share: 0.1, span: 100, timeout: 300 }
const sleep = (span: number) => new Promise((resolve) => setTimeout(resolve, span))
const nap = new Int32Array(new SharedArrayBuffer(4))

/**
 * Measures how quickly four running tasks are frozen after mouse input on a private display (Xvfb). This process acts as the
 * agent. It blocks its event loop after each input, so that only the watcher process can freeze the tasks.
 */
export async function measureInputFreezeLatency(
  samples = benchmarkSize(200, 1),
): Promise<InputFreezeResults> {
  const display = await openTestDisplay()
  process.env.DISPLAY = display.name
  const freezer = createFreezer(BENCHMARK_COMPONENTS)
  const components = { ...BENCHMARK_COMPONENTS, freezer }
  const binaries = locateNativeBinaries()
  const warden = 'missing' in binaries ? binaries.wardenAlone : binaries.warden
  const measure = (executor: Executor) =>
    withExecutor(executor, () => stillAfterInput(executor, display, freezer, samples))
  try {
    const executors = {
      'portable executor': await measure(createPortableExecutor(components, { spares: 0 })),
      'V8 under the warden':
        warden === undefined
          ? null
          : await measure(createSandboxedV8Executor(components, { warden, spares: 0 })),
      'native executor':
        'missing' in binaries
          ? null
          : await measure(createNativeExecutor(components, { binaries, spares: 0 })),
    }
    return { executors, byAgent: await frozenByAgent() }
  } finally {
    await freezer.stop()
    display.close()
  }
}

function spinning(module: Uint8Array): ExecutionRequest {
  const request = buildSmallExecutionRequest(module)
  return { ...request, limits: { ...request.limits, wallTime: WALL_TIME } }
}

async function stillAfterInput(
  executor: Executor,
  display: TestDisplay,
  freezer: Freezer,
  samples: number,
): Promise<InputFreezeLatency> {
  const module = await buildTaskFromInstructions(SPIN)
  const executions = await Promise.all(
    Array.from({ length: TASKS }, () => executor.execute(spinning(module))),
  )
  const pids = await busyTasks()
  let reported = Promise.withResolvers<void>()
  freezer.onInput(() => reported.resolve())
  const spans: number[] = []
  let disturbed = 0
  for (let sample = 0; sample < samples; sample++) {
    while (pids.some(isStoppedOrStopping)) await sleep(PAUSE)
    if (!(await untilQuiet())) disturbed++
    const start = performance.now()
    await display.touch()
    // Block the event loop until the tasks are frozen.
    while (!pids.every(isStoppedOrStopping) && performance.now() - start < GIVE_UP)
      Atomics.wait(nap, 0, 0, POLL_INTERVAL)
    spans.push(performance.now() - start)
    await reported.promise
    reported = Promise.withResolvers()
    freezer.thaw()
    await sleep(PAUSE + (sample % 7) * 5)
  }
  await Promise.all(executions.map((one) => one.kill('measured')))
  return { median: quantile(spans, 0.5), p99: quantile(spans, 0.99), disturbed }
}

/** Waits for other programs to become idle, and returns whether they did. Low-priority processes, such as tasks, are ignored. */
async function untilQuiet(): Promise<boolean> {
  for (let waited = 0; waited < QUIET.timeout; waited += QUIET.span) {
    const before = processorTimes()
    await sleep(QUIET.span)
    const after = processorTimes()
    if (after.others - before.others < QUIET.share * (after.all - before.all)) return true
  }
  return false
}

/**
 * Returns CPU times since boot in milliseconds, summed over all cores. `others` is the time used by programs of normal priority,
 * and `all` is the total.
 */
function processorTimes(): { readonly others: number; readonly all: number } {
  const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0)
  return {
    others: sum(cpus().map(({ times: { user, sys, irq } }) => user + sys + irq)),
    all: sum(cpus().map(({ times }) => sum(Object.values(times)))),
  }
}

async function frozenByAgent(): Promise<number> {
  return withExecutor(createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0 }), async (executor) => {
    const module = await buildTaskFromInstructions(SPIN)
    const executions = await Promise.all(
      Array.from({ length: TASKS }, () => executor.execute(spinning(module))),
    )
    await busyTasks()
    const start = performance.now()
    const frozen = sleep(0).then(() => Promise.all(executions.map((one) => one.freeze())))
    Atomics.wait(nap, 0, 0, STANDSTILL)
    await frozen
    const span = performance.now() - start
    await Promise.all(executions.map((one) => one.kill('measured')))
    return span
  })
}

/** Returns the pids of the tasks once all of them are running. */
async function busyTasks(): Promise<number[]> {
  for (let waited = 0; waited < START_LIMIT; waited += WARM_UP) {
    await sleep(WARM_UP)
    const busy = listLeafDescendants(process.pid).filter((pid) => (readMainThreadCpuTime(pid) ?? 0n) > BUSY)
    if (busy.length === TASKS) return busy
  }
  throw new Error(`expected ${TASKS} busy tasks within ${START_LIMIT} ms`)
}

if (import.meta.main) console.dir(await measureInputFreezeLatency(Number(process.argv[2] ?? 200)))
