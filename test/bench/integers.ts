/**
 * WSM-13: the CPU time of NumPy in a task, divided by that with the runtime of the released version, whose integers have 32 bits.
 * The two run in turns. The time of a task that only starts is subtracted.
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
import { preparePython, type Run } from './timed-task.ts'

const SCRIPT = readFileSync(join(import.meta.dirname, 'integers.py'), 'utf8')
const UNLIMITED = Number.POSITIVE_INFINITY
/** Each work's argument for the script, how often a task repeats it, and its limit and aim. The limit for floats allows for noise. */
const WORK = [
  ['arithmetic on 200,000 floats', 'floats', 2000, 1.1, 1],
  ['arithmetic on 10 floats', 'few-floats', 200_000, 1.1, 1],
  ['a product of float matrices', 'product', 5000, 1.1, 1],
  ['arithmetic on 200,000 default integers', 'integers', 3000, 1.6, 1],
  ['a lattice of 64 × 64 default integers', 'lattice', 25_000, 1.6, 1],
  ['indexing with 200,000 integers', 'indices', 3000, UNLIMITED, 1.5],
  ['indexing 200,000 rows of a matrix', 'rows', 600, UNLIMITED, 1.5],
  ['indexing with 5 integers', 'few-indices', 1_500_000, UNLIMITED, 1.5],
] as const

export async function measureIntegers(log: ProgressLogger, rounds: number): Promise<BenchmarkReport> {
  const { main } = await buildReleasedVersion()
  const released: string = JSON.parse(`${execFileSync(process.execPath, [main, 'runtime', '--json'])}`).path
  // Each executor keeps its runner, and so compiles its module only once.
  const executors = [0, 1].map(() => createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0, niceness: 0 }))
  await Promise.all(executors.map((executor) => executor.start()))
  try {
    const present = await preparePython(executors[0]!, SCRIPT)
    const earlier = await preparePython(executors[1]!, SCRIPT, released)
    const results: BenchmarkResult[] = []
    for (const work of WORK) results.push(await compare(present, earlier, work, rounds, log))
    return { results }
  } finally {
    await Promise.all(executors.map((executor) => executor.stop()))
  }
}

async function compare(
  present: Run,
  earlier: Run,
  [what, name, repeats, least, aim]: (typeof WORK)[number],
  rounds: number,
  log: ProgressLogger,
): Promise<BenchmarkResult> {
  const time = async (run: Run, count: number): Promise<{ value: number; seconds: number }> => {
    const [[, start], [value, seconds]] = [await run(name, '0'), await run(name, `${count}`)]
    return { value, seconds: seconds - start }
  }
  const count = benchmarkSize<number>(repeats, repeats / 10)
  const [ratios, references]: [number[], number[]] = [[], []]
  for (let round = 0; round < rounds; round++) {
    const [before, after] = [await time(earlier, count), await time(present, count)]
    if (after.value !== before.value)
      throw new Error(`${name}: expected ${before.value}, received ${after.value}`)
    ratios.push(after.seconds / before.seconds)
    references.push(before.seconds)
  }
  log(`WSM-13: ${name}: ${ratios.map((one) => formatFigure(one)).join(', ')}`)
  const control = (await time(present, 2 * count)).seconds / median(references)
  return {
    ...{ id: 'WSM-13', what: `${what}, divided by 0.7.0`, value: median(ratios), unit: '×', least, aim },
    better: 'lower',
    references: [{ what: '0.7.0', value: 1 }],
    control: { what: 'twice the work', value: control },
  }
}
