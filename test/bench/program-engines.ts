/**
 * Prints a program's median CPU time on each engine, from interleaved runs, as a basis for the choice of engine in
 * packages/sandbox: `node test/bench/program-engines.ts [--rounds 3] PROGRAM.wasm [ARGUMENT...]`.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import type { Fuel } from '@askee/core'
import {
  createNativeExecutor,
  createSandboxedV8Executor,
  type Executor,
  locateNativeBinaries,
} from '@askee/sandbox'
import { encodeProgramInput, prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { BENCHMARK_COMPONENTS, quantile } from '../../packages/sandbox/bench/sample.ts'
import { raiseSandboxPriority } from '../../packages/sandbox/test/support/sandbox-priority.ts'

const MIB = 1024 * 1024
const LIMITS = {
  fuel: (10n ** 13n) as Fuel,
  memoryBytes: 256 * MIB,
  outputBytes: MIB,
  wallTime: 600_000,
  processBytes: 2048 * MIB,
}

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '3' } },
  allowPositionals: true,
})
const [path = '', ...args] = positionals
const binaries = locateNativeBinaries()
if ('missing' in binaries) throw new Error(binaries.missing)
const { memoryBytes } = LIMITS
const prepared = await prepareTask(readFileSync(path), { memoryBytes, input: 'described', stack: 'deep' })
const module = instrument(prepared.module, { maxMemoryBytes: memoryBytes }).bytes
const input = encodeProgramInput({ args: ['task', ...args], seed: new Uint8Array(8) })
const directory = mkdtempSync(join(tmpdir(), 'askee-bench-'))
const cache = { directory, key: new Uint8Array(32) }
const engines: ReadonlyMap<string, Executor> = new Map([
  ['wasmtime, compiled for each task', createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0 })],
  [
    'wasmtime, code cached if it is small enough',
    createNativeExecutor(BENCHMARK_COMPONENTS, { binaries, spares: 0, cache }),
  ],
  ['V8', createSandboxedV8Executor(BENCHMARK_COMPONENTS, { warden: binaries.warden, spares: 0 })],
])

const restorePriority = raiseSandboxPriority()
const times = new Map([...engines.keys()].map((name): [string, number[]] => [name, []]))
for (const executor of engines.values()) await executor.start()
// The first round only fills the cache.
for (let round = 0; round <= Number(values.rounds); round++) {
  for (const [name, executor] of engines) {
    const execution = await executor.execute({ module, input, limits: LIMITS })
    const outcome = await execution.outcome
    if (outcome.kind !== 'completed') throw new Error(`${name}: ${JSON.stringify(outcome)}`)
    if (round > 0) times.get(name)?.push((await execution.usage()).cpuTime)
  }
}
console.log(`${path}: ${module.byteLength} bytes after instrumentation`)
for (const [name, all] of times) console.log(`  ${name}: ${quantile(all, 0.5).toFixed(0)} ms of CPU time`)
for (const executor of engines.values()) await executor.stop()
restorePriority()
rmSync(directory, { recursive: true })
