import { benchmarkSize } from '@askee/core/testing'
import { loadModule, WORKLOADS } from '@askee/workloads'
import type { PassBenchmarkCase } from '../../packages/wasm/bench/own-cases.ts'
import { buildBenchmarkCases } from '../../packages/wasm/bench/own-cases.ts'
import { measurePassOverhead } from '../../packages/wasm/bench/pass.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

/** M-4: how much instrumentation slows a task down. */
export async function measureInstrumentationOverhead(log: ProgressLogger): Promise<BenchmarkResult> {
  log('M-4: the pass on the workloads …')
  const cases: PassBenchmarkCase[] = []
  for (const workload of WORKLOADS.values()) {
    const input = workload.plan('default').next().value?.[0]
    if (input === undefined || typeof input === 'string') continue
    cases.push({ name: workload.name, module: await loadModule(workload.moduleName), input })
  }
  const { rows, ratio } = measurePassOverhead(cases.slice(0, benchmarkSize(undefined, 1)))
  for (const row of rows) log(`  ${row.name.padEnd(20)} ${row.ratio.toFixed(3)}`)
  const recursion = (await buildBenchmarkCases()).filter(({ name }) => /fib|recurs/.test(name))
  const control = measurePassOverhead(recursion)
  return {
    id: 'M-4',
    what: 'instrumented ÷ original on V8, geometric mean of the workloads',
    value: ratio,
    unit: '×',
    least: 1.25,
    aim: 1.08,
    better: 'lower',
    references: [{ what: "wasmtime's own fuel (literature)", value: 1.25 }],
    control: { what: 'nothing but recursive calls', value: control.ratio },
  }
}
