/** Runs a program that prints a checksum as a task, and measures its CPU time. */
import { readFileSync } from 'node:fs'
import type { Fuel } from '@askee/core'
import { findRuntime } from '@askee/jobs'
import type { Executor } from '@askee/sandbox'
import { decodeProgramOutput, encodeProgramInput, type ProgramFile, prepareTask } from '@askee/wasi'
import { instrument, withoutLargePackages } from '@askee/wasm'

const LIMITS = { fuel: (10n ** 14n) as Fuel, memoryBytes: 2 ** 30, outputBytes: 2 ** 20, wallTime: 600_000 }

/** A result's checksum, and CPU seconds. */
export type Timing = readonly [value: number, seconds: number]
export type Run = (...args: string[]) => Promise<Timing>

/**
 * Python's short tasks run without checkpoints.
 * @param path another runtime than the default one
 */
export async function preparePython(executor: Executor, script: string, path?: string): Promise<Run> {
  const runtime = await findRuntime(path, { emit: () => {}, root: '.', usesStdio: true })
  const files = runtime.library.map(({ path, source }) => ({
    path: path.slice(1),
    bytes: readFileSync(source),
  }))
  // Jobs with only NumPy get the small form.
  const module = withoutLargePackages(readFileSync(runtime.module), 1)
  const run = await prepareTimedTask(executor, module, false, files)
  return (...args) => run(runtime.args[0] ?? '', '-c', script, ...args)
}

export async function prepareTimedTask(
  executor: Executor,
  program: Uint8Array,
  checkpoints: boolean,
  files: readonly ProgramFile[] = [],
): Promise<Run> {
  const { memoryBytes } = LIMITS
  const form = { memoryBytes, input: 'described', stack: 'deep', isKnownAdmissible: true } as const
  const task = await prepareTask(program, form)
  const module = instrument(task.module, { maxMemoryBytes: memoryBytes, checkpoints }).bytes
  return async (...args) => {
    const input = encodeProgramInput({ args, files, seed: new Uint8Array(8) })
    const execution = await executor.execute({ module, input, limits: { ...LIMITS, processBytes: 2 ** 32 } })
    const outcome = await execution.outcome
    if (outcome.kind !== 'completed')
      throw new Error(`expected a result, received ${JSON.stringify(outcome)}`)
    const { exitCode, stdout, stderr } = decodeProgramOutput(outcome.result.output)
    if (exitCode !== 0) throw new Error(`the task failed: ${Buffer.from(stderr)}`)
    return [Number.parseFloat(Buffer.from(stdout).toString()), (await execution.usage()).cpuTime / 1000]
  }
}
