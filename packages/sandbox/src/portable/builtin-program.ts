import { type Fuel, utf8 } from '@askee/core'
import type { ExecutionLimits, RunningTaskHandle } from '../executor.ts'
import { TaskExecution, type TaskExecutionComponents } from '../task-execution.ts'
import { expectedRunnerHello, RUNNER_SCRIPT_DIRECTORY } from '../v8/flags.ts'
import { PortableProcess } from './portable-process.ts'
import { startRunner } from './runner-process.ts'

const NICENESS = 19
/** A dummy fuel limit for the request: built-in programs do not count fuel. */
const FUEL = 1n as Fuel

/** One of Askee's own JavaScript functions that needs too much time or memory to run in the agent's process. */
export interface BuiltinProgram {
  /** URL of a JavaScript module that exports `run(input: Uint8Array): Promise<Uint8Array>`. */
  readonly module: string
  /** Directories that the program may read. `writes` lists those that it may write. */
  readonly reads: readonly string[]
  readonly writes: readonly string[]
}

export type BuiltinProgramLimits = Required<
  Pick<ExecutionLimits, 'outputBytes' | 'wallTime' | 'cpuPercent' | 'processBytes'>
>

/**
 * Runs one of Askee's own JavaScript functions in a separate low-priority process. The function is treated like a task of the
 * portable executor: its limits are enforced, and it is frozen and killed along with other tasks. The function's return value
 * becomes the output, and an exception becomes a fault.
 * @throws AskeeError `sandbox/start`
 */
export async function runBuiltinProgram(
  components: TaskExecutionComponents,
  { module, reads, writes }: BuiltinProgram,
  input: Uint8Array,
  limits: BuiltinProgramLimits,
): Promise<RunningTaskHandle> {
  const flags = [
    '--no-warnings',
    '--disable-sigusr1',
    '--permission',
    '--allow-worker',
    '--allow-addons',
    ...[RUNNER_SCRIPT_DIRECTORY, ...reads].map((folder) => `--allow-fs-read=${folder}*`),
    ...writes.flatMap((folder) => [`--allow-fs-read=${folder}*`, `--allow-fs-write=${folder}*`]),
  ]
  const args = [...flags, `${RUNNER_SCRIPT_DIRECTORY}program.cjs`, 'watch']
  const command = { file: process.execPath, args, niceness: NICENESS }
  const started = startRunner(components.timers, { command, configuration: expectedRunnerHello(flags) })
  await started.ready
  const { processBytes: bytes, cpuPercent } = limits
  const sizes = { minimumMemoryBytes: 0, maximumMemoryBytes: 0, stateWords: 0, frameWords: 0 }
  const execution = new TaskExecution(components, {
    shape: { ...sizes, entry: 'run' },
    bounds: { ...limits, ...sizes, fuel: FUEL },
    state: null,
    process: new PortableProcess(components, started.process, { bytes, cpuPercent }),
    request: { module: utf8(module), input, limits: { ...limits, fuel: FUEL, memoryBytes: 0 } },
  })
  execution.begin()
  return execution
}
