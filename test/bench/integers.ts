/**
 * WSM-13: the CPU time of NumPy in a task, divided by that with the runtime of the released version, whose integers have 32 bits.
 * The two run at once, so that a change in the computer's speed affects both. The time of a task that only starts is subtracted.
 */
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import { createPortableExecutor } from '@askee/sandbox'
import { BENCHMARK_COMPONENTS } from '../../packages/sandbox/bench/sample.ts'
import { buildReleasedVersion } from '../fixtures/released.ts'
import { type BenchmarkReport, type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'
import { preparePython, type Timing } from './timed-task.ts'

const SCRIPT = readFileSync(join(import.meta.dirname, 'integers.py'), 'utf8')
const UNLIMITED = Number.POSITIVE_INFINITY
/** Each work's argument for the script, how often a task repeats it, and its limit and aim. The limit for floats allows for noise. */
const WORK = [
  ['arithmetic on 200,000 floats', 'floats', 2000, 1.1, 1],
  ['arithmetic on 10 floats', 'few-floats', 200_000, 1.1, 1],
  ['a product of float matrices', 'product', 5000, 1.1, 1],
  ['arithmetic on 200,000 default integers', 'integers', 5000, 1.6, 1],
  ['a lattice of 64 × 64 default integers', 'lattice', 25_000, 1.6, 1],
  ['indexing with 200,000 integers', 'indices', 3000, UNLIMITED, 1.5],
  ['indexing 200,000 rows of a matrix', 'rows', 100, UNLIMITED, 1.5],
  ['indexing with 5 integers', 'few-indices', 1_000_000, UNLIMITED, 1.5],
] as const

/** Returns the CPU seconds of some work, with the released runtime and with today's. */
type Timer = (name: string, count: number) => Promise<{ before: number; after: number }>

export async function measureIntegers(log: ProgressLogger, rounds: number): Promise<BenchmarkReport> {
  const { main } = await buildReleasedVersion()
  const released: string = JSON.parse(`${execFileSync(process.execPath, [main, 'runtime', '--json'])}`).path
  // Each executor keeps its runner, and so compiles its module only once.
  const executors = [0, 1].map(() => createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0, niceness: 0 }))
  await Promise.all(executors.map((executor) => executor.start()))
  try {
    const runs = [
      await preparePython(executors[0]!, SCRIPT, released),
      await preparePython(executors[1]!, SCRIPT),
    ]
    const runBoth = (name: string, count: number) => Promise.all(runs.map((run) => run(name, `${count}`)))
    const starts: Timing[][] = []
    for (let round = 0; round < rounds; round++) starts.push(await runBoth('floats', 0))
    const start = runs.map((_, side) => median(starts.map((pair) => pair[side]![1])))
    const time: Timer = async (name, count) => {
      const [[expected, before], [value, after]] = (await runBoth(name, count)) as [Timing, Timing]
      if (value !== expected) throw new Error(`${name}: expected ${expected}, received ${value}`)
      return { before: before - start[0]!, after: after - start[1]! }
    }
    const results: BenchmarkResult[] = []
    for (const work of WORK) results.push(await compare(time, work, rounds, log))
    return { results }
  } finally {
    await Promise.all(executors.map((executor) => executor.stop()))
  }
}

async function compare(
  time: Timer,
  [what, name, repeats, least, aim]: (typeof WORK)[number],
  rounds: number,
  log: ProgressLogger,
): Promise<BenchmarkResult> {
  const count = benchmarkSize<number>(repeats, repeats / 10)
  const times = []
  for (let round = 0; round < rounds; round++) times.push(await time(name, count))
  const ratios = times.map(({ before, after }) => after / before)
  log(`WSM-13: ${name}: ${ratios.map((one) => formatFigure(one)).join(', ')}`)
  const control = (await time(name, 3 * count)).after / median(times.map(({ before }) => before))
  return {
    ...{ id: 'WSM-13', what: `${what}, divided by 0.7.0`, value: median(ratios), unit: '×', least, aim },
    better: 'lower',
    references: [{ what: '0.7.0', value: 1 }],
    control: { what: 'three times the work', value: control },
  }
}
