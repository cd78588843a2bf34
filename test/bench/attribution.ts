/**
 * Attributes a task's cost over bare V8, by adding Askee's parts one at a time.
 * `node test/bench/attribution.ts [--rounds 3] [--scale 1] [PROGRAM...]`
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { utf8 } from '@askee/core'
import { encodeProgramInput, prepareTask } from '@askee/wasi'
import { instrument } from '@askee/wasm'
import { COMPILER_FLAGS } from '../../packages/sandbox/src/v8/flags.ts'
import { instrumentWithout, lowerExceptionsAndExit } from '../../packages/wasm/bench/parts.ts'
import { BENCHMARK_PROGRAMS } from '../platform/programs/benchmarks.ts'
import { type BuiltProgram, buildProgram } from '../platform/programs/build.ts'
import { selectPrograms } from '../platform/programs/catalog.ts'
import { runTimed, writeJobFiles } from '../platform/programs/run.ts'
import { pinToOneCpu } from './affinity.ts'
import { median } from './statistics.ts'

const RUNNER = join(import.meta.dirname, 'attribution-runner.ts')

/** Each stage has the parts of those before it. */
const STAGES: Readonly<Record<string, (program: Uint8Array, task: Uint8Array) => Uint8Array>> = {
  'bare V8': (program) => program,
  flags: (program) => program,
  exceptions: lowerExceptionsAndExit,
  adapter: (_, task) => task,
  fuel: (_, task) => instrumentWithout(task, ['stack', 'nan']),
  stack: (_, task) => instrumentWithout(task, ['nan']),
  NaN: (_, task) => instrumentWithout(task, []),
  checkpoints: (_, task) => instrument(task, { checkpoints: true }).bytes,
}

const { values, positionals } = parseArgs({
  options: { rounds: { type: 'string', default: '3' }, scale: { type: 'string', default: '1' } },
  allowPositionals: true,
})

async function measure(program: BuiltProgram, folder: string): Promise<string[]> {
  const job = program.job(Number(values.scale))
  const bytes = new Uint8Array(readFileSync(program.wasm))
  const task = await prepareTask(bytes, { memoryBytes: 2 ** 31, input: 'described' })
  const [args, input, work] = [[program.name, ...job.args], join(folder, 'input'), join(folder, program.name)]
  const files = Object.entries(job.files).map(([path, text]) => ({ path, bytes: utf8(text) }))
  writeFileSync(input, encodeProgramInput({ args, files, seed: new Uint8Array(8) }))
  writeJobFiles(job, work)
  const stages = Object.entries(STAGES).map(([name, build], index) => {
    writeFileSync(join(folder, name), build(bytes, task.module))
    const flags = index === 0 ? ['--no-liftoff'] : COMPILER_FLAGS
    const command = [process.execPath, ...flags, RUNNER, join(folder, name), input, ...args]
    return { command, warm: [] as number[], warmUp: [] as number[] }
  })
  for (let round = 0; round < Number(values.rounds); round++) {
    // The stages share one CPU, so that the machine's load affects them alike.
    await Promise.all(
      stages.map(async ({ command, warm, warmUp }) => {
        const { stdout } = await runTimed(command, work)
        const [, first, second] = /(\S+) (\S+)\n$/.exec(Buffer.from(stdout.subarray(-64)).toString()) ?? []
        warm.push(Number(second))
        warmUp.push(Number(first) - Number(second))
      }),
    )
  }
  const seconds = (times: number[]): string => `${(median(times) / 1000).toFixed(2)} s`
  const [bare, whole] = [stages[0]!, stages.at(-1)!]
  const ratios = stages.slice(1).map(({ warm }) => (median(warm) / median(bare.warm)).toFixed(2))
  return [program.name, seconds(bare.warm), ...ratios, seconds(bare.warmUp), seconds(whole.warmUp)]
}

const printRow = (cells: readonly string[]): void => console.log(`| ${cells.join(' | ')} |`)
const header = ['program', ...Object.keys(STAGES), 'compiling, bare', 'compiling, Askee']
const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
try {
  pinToOneCpu()
  printRow(header)
  printRow(header.map(() => '---'))
  for (const program of selectPrograms(positionals, BENCHMARK_PROGRAMS))
    printRow(await measure(await buildProgram(program, console.error), folder))
} finally {
  rmSync(folder, { recursive: true })
}
