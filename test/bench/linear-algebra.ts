/**
 * M-33: the CPU time of matrix and vector products in a task, divided by that of native OpenBLAS on one thread. The two run in
 * turns. The time of a task that computes no product is subtracted.
 */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import { createPortableExecutor, type Executor } from '@askee/sandbox'
import { checkFortranTools } from '@askee/toolchain'
import { BENCHMARK_COMPONENTS } from '../../packages/sandbox/bench/sample.ts'
import { LAPACK } from '../../packages/toolchain/src/fortran/lapack.ts'
import { libraryPrefix } from '../../packages/toolchain/src/recipe.ts'
import { ASKEE_BIN_PATH } from '../fixtures/askee.ts'
import { installScientificPython } from '../fixtures/scientific-python.ts'
import { type BenchmarkReport, type BenchmarkResult, formatFigure, type ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'
import { preparePython, prepareTimedTask, type Run } from './timed-task.ts'

const SCRIPT = readFileSync(join(import.meta.dirname, 'linear-algebra.py'), 'utf8')
/** Each product's argument for the script, and how often a task repeats it. The last two numbers are the limit and the aim. */
const PRODUCTS = [
  ['matrix product, `float64`', 'd', 32, 10, 7],
  ['matrix product, `float32`', 'f', 64, 10, 7],
  ['matrix product, `complex128`', 'D', 8, 15, 7],
  ['matrix product, `complex64`', 'F', 16, 15, 7],
  ['matrix times vector, `float64`', 'vector', 6000, 4, 1.7],
] as const
const FORTRAN_PRODUCTS = { kernels: 24, reference: 6 }

export async function measureLinearAlgebra(log: ProgressLogger, rounds: number): Promise<BenchmarkReport> {
  if (!checkFortranTools().some(({ command, remedy }) => command === 'askee fc' && remedy === null)) {
    log('M-33: skipped, there is no flang on this machine')
    return { results: [] }
  }
  // Normal priority shortens the wait and does not change the CPU time.
  const executor = createPortableExecutor(BENCHMARK_COMPONENTS, { spares: 0, niceness: 0 })
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  await executor.start()
  try {
    log('M-33: preparing Python and Fortran …')
    const python = await preparePython(executor, SCRIPT)
    const kernels = await prepareFortran(executor, folder)
    const reference = await prepareFortran(executor, folder, join(libraryPrefix(LAPACK), 'routines/dgemm.f'))
    return await measure({ python, kernels, reference }, log, rounds)
  } finally {
    await executor.stop()
    rmSync(folder, { recursive: true, force: true })
  }
}

async function measure(
  { python, ...fortran }: Record<'python' | keyof typeof FORTRAN_PRODUCTS, Run>,
  log: ProgressLogger,
  rounds: number,
): Promise<BenchmarkReport> {
  const interpreter = join(installScientificPython(), 'python3')
  const env = { ...process.env, OPENBLAS_NUM_THREADS: '1' }
  const native = (...args: string[]): number[] =>
    execFileSync(interpreter, ['-c', SCRIPT, ...args], { env, encoding: 'utf8' })
      .split(' ')
      .map(Number)
  /** Each round's figures by name. Times are seconds for one product. */
  const figures: Record<string, number>[] = []
  // The first start compiles the runtime.
  await python('d', '1')
  for (let round = 0; round < rounds; round++) {
    const now: Record<string, number> = {}
    for (const [, name, repeats] of PRODUCTS) {
      const count = benchmarkSize<number>(repeats, 1)
      const [[, start], [value, seconds]] = [await python(name, '0'), await python(name, `${count}`)]
      const [expected = 0, nativeSeconds = 0] = native(name, `${count}`)
      assertClose(name, value, expected)
      now[`${name} native`] = nativeSeconds / count
      now[`${name} task`] = (seconds - start) / count
      now[name] = (seconds - start) / nativeSeconds
      now[`${name} control`] = (start * count) / nativeSeconds
    }
    const values: number[] = []
    for (const name of ['kernels', 'reference'] as const) {
      const count = benchmarkSize(FORTRAN_PRODUCTS[name], 1)
      const [[, start], [value, seconds]] = [await fortran[name]('0'), await fortran[name](`${count}`)]
      values.push(value / count)
      now[name] = (seconds - start) / count
    }
    assertClose('Fortran', values[0]!, values[1]!)
    now.gain = now.reference! / now.kernels!
    now.fortran = now.kernels! / now['d native']!
    figures.push(now)
    const shown = [...PRODUCTS.map(([, name]) => name), 'fortran', 'gain']
    log(`M-33: ${shown.map((name) => `${name} ${formatFigure(now[name]!)}`).join(', ')}`)
  }
  return report((name) => median(figures.map((round) => round[name]!)))
}

function report(figure: (name: string) => number): BenchmarkReport {
  const results: BenchmarkResult[] = PRODUCTS.map(([what, name, , least, aim]) => ({
    ...{ id: 'M-33', what: `NumPy's ${what}, divided by native`, value: figure(name), unit: '×', least, aim },
    better: 'lower',
    references: [{ what: 'OpenBLAS on one thread', value: 1 }],
    control: { what: "the task's start for each product", value: figure(`${name} control`) },
    isInUserTable: true,
  }))
  results.push({
    ...{ id: 'M-33', what: "speed of Fortran's `dgemm`, divided by that of the reference BLAS as a task" },
    ...{ value: figure('gain'), unit: '×', least: 2, aim: 4, better: 'higher' },
    references: [{ what: 'the reference BLAS', value: 1 }],
    control: { what: 'the reference BLAS', value: 1 },
  })
  const row = (what: string, native: string, task: string, ratio: string): string[] => [
    what,
    ...[native, task].map((name) => `${formatFigure(1000 * figure(name))} ms`),
    `${figure(ratio).toFixed(1)} ×`,
  ]
  const userTable = [
    ['work', 'native', 'as a task', 'slowdown'],
    ...PRODUCTS.map(([what, name]) => row(`NumPy: ${what}`, `${name} native`, `${name} task`, name)),
    row('Fortran: `dgemm`', 'd native', 'kernels', 'fortran'),
  ]
  return { results, userTable }
}

function assertClose(name: string, value: number, expected: number): void {
  if (!(Math.abs(value / expected - 1) < 1e-4))
    throw new Error(`${name}: expected ${expected}, received ${value}`)
}

/** @param sources routines that replace those of `-lblas` */
async function prepareFortran(executor: Executor, folder: string, ...sources: string[]): Promise<Run> {
  const program = join(import.meta.dirname, 'linear-algebra.f90')
  const args = [ASKEE_BIN_PATH, 'fc', '-O2', '-fno-lto', program, ...sources, '-lblas', '-o', 'products.wasm']
  execFileSync(process.execPath, args, { cwd: folder })
  const run = await prepareTimedTask(executor, readFileSync(join(folder, 'products.wasm')), true)
  return (...words) => run('products', ...words)
}
