/**
 * Measures the overhead of running V8 under the warden, against a bare Node child: cold start, start from a spare, and
 * a CPU-bound task. It also reports CPU time, which other load affects little.
 *
 * Usage: `node packages/sandbox/bench/sandboxed-v8.ts [--rounds 25] [--hurry]`. On a busy machine, `--hurry` moves sandboxed
 * processes out of the idle scheduling class about 30 ms after they start.
 */
import { spawn } from 'node:child_process'
import { parseArgs } from 'node:util'
import { systemTimers } from '@askee/core'
import {
  createPortableExecutor,
  createSandboxedV8Executor,
  type Executor,
  locateNativeBinaries,
} from '../src/index.ts'
import { buildManuallyMeteredTask, buildTaskFromInstructions } from '../src/testing/wat.ts'
import { raiseSandboxPriority } from '../test/support/sandbox-priority.ts'
import { BENCHMARK_COMPONENTS, buildSmallExecutionRequest, measureDuration, quantile } from './sample.ts'

interface Spans {
  readonly wall: number[]
  readonly processor: number[]
}

/** The durations measured for one configuration, in milliseconds. */
export interface SandboxedV8Timings {
  readonly what: string
  readonly wall: number
  readonly wallP95: number
  /** CPU time, or NaN if it is not measured. */
  readonly processor: number
}

/** Pause between rounds, in milliseconds, during which a new spare runner starts. */
const PAUSE = 400
/** A loop that runs for a few hundred milliseconds. */
const LOOP = `(local i32 i32) (loop $again
  (local.set 1 (i32.add (i32.mul (local.get 1) (i32.const 1664525)) (local.get 0)))
  (i32.store (i32.const 0) (local.get 1))
  (br_if $again (i32.lt_u (local.tee 0 (i32.add (local.get 0) (i32.const 1))) (i32.const 150000000))))`

/** Measures each configuration `rounds` times, interleaved. */
export async function measureSandboxedV8(rounds = 25): Promise<readonly SandboxedV8Timings[]> {
  const binaries = locateNativeBinaries()
  if ('missing' in binaries) throw new Error(binaries.missing)
  const { warden } = binaries
  const empty = await buildTaskFromInstructions('(call $output_write (i32.const 0) (i32.const 4))')
  const busy = await buildManuallyMeteredTask(LOOP)
  const bare = createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0 })
  const sandboxed = createSandboxedV8Executor(BENCHMARK_COMPONENTS, { warden, spares: 0 })
  const bareWarm = createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 1 })
  const sandboxedWarm = createSandboxedV8Executor(BENCHMARK_COMPONENTS, { warden, spares: 1 })
  const executors = [bare, sandboxed, bareWarm, sandboxedWarm]
  await Promise.all(executors.map((executor) => executor.start()))
  const ways: readonly (readonly [string, (spans: Spans) => Promise<void>])[] = [
    ['Node child that does nothing', async ({ wall }) => void wall.push(await measureDuration(nothing))],
    // For bare processes the CPU time covers only the task, not the start of the process.
    ['new process, bare', runs(bare, empty)],
    ['new process, sandboxed', runs(sandboxed, empty)],
    ['spare, bare', runs(bareWarm, empty)],
    ['spare, sandboxed', runs(sandboxedWarm, empty)],
    ['150 million turns of a loop, bare', runs(bare, busy)],
    ['150 million turns of a loop, sandboxed', runs(sandboxed, busy)],
  ]
  const spans = ways.map((): Spans => ({ wall: [], processor: [] }))
  try {
    for (const executor of [bareWarm, sandboxedWarm]) await runs(executor, empty)({ wall: [], processor: [] })
    for (let round = 0; round < rounds; round++) {
      await systemTimers.sleep(PAUSE)
      for (const [index, [, measure]] of ways.entries()) await measure(spans[index]!)
    }
  } finally {
    await Promise.all(executors.map((executor) => executor.stop()))
  }
  return ways.map(([what], index) => ({
    what,
    wall: quantile(spans[index]!.wall, 0.5),
    wallP95: quantile(spans[index]!.wall, 0.95),
    processor: quantile(spans[index]!.processor, 0.5),
  }))
}

function runs(executor: Executor, module: Uint8Array): (spans: Spans) => Promise<void> {
  return async ({ wall, processor }) => {
    const start = performance.now()
    const execution = await executor.execute(buildSmallExecutionRequest(module))
    const outcome = await execution.outcome
    wall.push(performance.now() - start)
    if (outcome.kind !== 'completed')
      throw new Error(`expected a result, received ${JSON.stringify(outcome)}`)
    processor.push((await execution.usage()).cpuTime)
  }
}

function nothing(): Promise<void> {
  return new Promise((resolve) => {
    spawn(process.execPath, ['-e', '0'], { env: {}, cwd: '/', stdio: 'ignore' }).once('exit', () => resolve())
  })
}

if (import.meta.main) {
  const { values } = parseArgs({
    options: { rounds: { type: 'string', default: '25' }, hurry: { type: 'boolean', default: false } },
  })
  const stopRaising = values.hurry ? raiseSandboxPriority() : undefined
  for (const { what, wall, wallP95, processor } of await measureSandboxedV8(Number(values.rounds))) {
    const counted = Number.isNaN(processor) ? '' : `, ${processor.toFixed(0)} ms of processor`
    console.log(`${what}: ${wall.toFixed(1)} ms (p95 ${wallP95.toFixed(1)})${counted}`)
  }
  stopRaising?.()
}
