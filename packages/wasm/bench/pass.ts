/**
 * Measures the overhead of instrumentation (M-4). Run as `node packages/wasm/bench/pass.ts`, it measures a few built-in modules.
 * The benchmark of the whole repository calls `measurePassOverhead` with the real workloads instead.
 */

import { benchmarkSize } from '@askee/core/testing'
import { checkAdmissible, instrument } from '../src/index.ts'
import {
  type EngineExports,
  type EngineGlobal,
  type EngineMemory,
  generateModule,
  WEBASSEMBLY_ENGINE,
} from '../src/testing/index.ts'
import { buildBenchmarkCases, type PassBenchmarkCase } from './own-cases.ts'

export interface PassOverheadRow {
  readonly name: string
  /** Median CPU time without instrumentation, in milliseconds. */
  readonly original: number
  readonly instrumented: number
  /** CPU time of the instrumented module divided by that of the original module. This is the median of several pairs of runs. */
  readonly ratio: number
}

export interface PassOverheadReport {
  readonly rows: readonly PassOverheadRow[]
  /** Geometric mean of the rows' ratios. */
  readonly ratio: number
}

/**
 * Measures the CPU time of every module with and without instrumentation. The two versions run in turns, after V8 has optimized
 * both. Short runs are repeated, so that each sample takes several milliseconds.
 */
export function measurePassOverhead(
  cases: readonly PassBenchmarkCase[],
  rounds = benchmarkSize(15, 1),
): PassOverheadReport {
  const rows = cases.map((one) => measureCase(one, rounds))
  const logs = rows.map(({ ratio }) => Math.log(ratio))
  return { rows, ratio: Math.exp(logs.reduce((sum, log) => sum + log, 0) / logs.length) }
}

function measureCase({ name, module, input }: PassBenchmarkCase, rounds: number): PassOverheadRow {
  const original = new WEBASSEMBLY_ENGINE.Module(module)
  const instrumented = new WEBASSEMBLY_ENGINE.Module(instrument(module).bytes)
  for (let index = 0; index < 4; index++) {
    cpuOf(original, input, 1)
    cpuOf(instrumented, input, 1)
  }
  const repeats = Math.min(200, Math.max(1, Math.ceil(15 / cpuOf(original, input, 1))))
  cpuOf(original, input, repeats)
  cpuOf(instrumented, input, repeats)
  const pairs = Array.from({ length: rounds }, () => [
    cpuOf(original, input, repeats),
    cpuOf(instrumented, input, repeats),
  ])
  return {
    name,
    original: median(pairs.map(([first = 0]) => first)) / repeats,
    instrumented: median(pairs.map(([, second = 0]) => second)) / repeats,
    ratio: median(pairs.map(([first = 1, second = 1]) => second / first)),
  }
}

/** CPU milliseconds for `repeats` runs, excluding instantiation. */
function cpuOf(module: object, input: Uint8Array, repeats: number): number {
  const entries = Array.from({ length: repeats }, () => {
    const exported = instantiate(module, input)
    return (exported.run ?? exported.step) as () => number | undefined
  })
  const before = process.cpuUsage()
  for (const entry of entries) {
    let left: number | undefined
    do left = entry()
    while (left !== undefined && left !== 0)
  }
  const { user, system } = process.cpuUsage(before)
  return Math.max(user + system, 1) / 1000
}

function instantiate(module: object, input: Uint8Array): EngineExports {
  let bytes: (at: number, length: number) => Uint8Array = () => new Uint8Array(0)
  const askee = {
    input_size: () => input.byteLength,
    input_read(target: number, offset: number, length: number): number {
      const part = input.subarray(offset, offset + length)
      bytes(target, part.byteLength).set(part)
      return part.byteLength
    },
    output_write: () => {},
    log: () => {},
  }
  const { exports } = new WEBASSEMBLY_ENGINE.Instance(module, { askee })
  const memory = exports.memory as EngineMemory
  bytes = (at, length) => new Uint8Array(memory.buffer, at, length)
  const fuel = exports.askee_fuel as EngineGlobal | undefined
  if (fuel !== undefined) fuel.value = 1n << 60n
  return exports
}

function median(values: readonly number[]): number {
  const sorted = [...values].sort((a, b) => a - b)
  return sorted[sorted.length >> 1] as number
}

/** Measures the throughput of admission and of the whole pass, in MB/s. */
export function measurePassThroughput(): { checkMBps: number; instrumentMBps: number } {
  const modules = Array.from({ length: 300 }, (_, seed) => generateModule(seed))
  const bytes = modules.reduce((sum, { byteLength }) => sum + byteLength, 0)
  const speed = (work: (module: Uint8Array) => unknown): number => {
    const times = Array.from({ length: 9 }, () => {
      const before = process.cpuUsage()
      for (const module of modules) work(module)
      const { user, system } = process.cpuUsage(before)
      return user + system
    })
    return bytes / median(times)
  }
  return {
    checkMBps: speed((module) => checkAdmissible(module)),
    instrumentMBps: speed((module) => instrument(module)),
  }
}

if (process.argv[1] === import.meta.filename) {
  const { rows, ratio } = measurePassOverhead(await buildBenchmarkCases())
  console.table(rows)
  console.log('geometric mean', ratio.toFixed(3), measurePassThroughput())
}
