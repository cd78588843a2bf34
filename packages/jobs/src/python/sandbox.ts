/** Runs Askee's own Python code with a job's runtime in the local sandbox, for a researcher whose Python cannot. */
import { DEFAULT_INVITATION_LIMITS } from '../campaign/defaults.ts'
import { toExecutionLimits } from '../campaign/limits.ts'
import { limitToDeclaredMemory } from '../campaign/send.ts'
import type { Emit, JobContext } from '../events.ts'
import { CommonFiles } from '../inputs/common-files.ts'
import { instrumentForThisMachine, readAndPrepareModule } from '../program/prepare.ts'
import { decodeOutcome } from '../results/outputs.ts'
import { executeOnce } from '../run/executor.ts'
import { LARGE_COMPILED_PACKAGES } from './packages.ts'
import type { InterpreterRuntime } from './runtime.ts'
import { createProgramError, describeAsTask, MAX_ANSWER_BYTES } from './shipping.ts'

/**
 * Prepares the runtime, and returns a function that runs the analysis of scripts and returns its standard output. The task has
 * only the runtime's library, that program and the request.
 * @throws AskeeError `wasm/*` if the runtime is no valid program
 */
export async function prepareSandboxedAnalysis(
  runtime: InterpreterRuntime,
  timeMs: number,
  context: JobContext,
): Promise<(request: object) => Promise<string>> {
  const { encodeProgramInput } = await import('@askee/wasi')
  // The job itself emits the module's warnings.
  const emit: Emit = (event) => event.type === 'note' && context.emit(event)
  const common = await CommonFiles.find({ names: [], library: runtime.library }, context)
  const shared = await common.image()
  // These are the settings of a local run, so the two share the cached conversions.
  const wanted = toExecutionLimits(
    { time: timeMs, outputKb: MAX_ANSWER_BYTES / 1024 },
    DEFAULT_INVITATION_LIMITS,
  )
  const form = { input: 'described', stack: 'deep', shared: shared !== undefined } as const
  const options = { ...form, memoryBytes: wanted.memoryBytes, omitted: LARGE_COMPILED_PACKAGES }
  const task = await readAndPrepareModule(runtime.module, options, emit)
  const limits = limitToDeclaredMemory(task.admission, wanted)
  const metering = { maxMemoryBytes: limits.memoryBytes, checkpoints: false }
  const { bytes: module } = await instrumentForThisMachine(task.module, metering, emit)
  const { files, args } = describeAsTask('scripts')

  return async (request) => {
    const input = encodeProgramInput({
      args: [...runtime.args, ...args],
      env: runtime.env,
      stdin: Buffer.from(JSON.stringify(request)),
      files,
      seed: new Uint8Array(8),
    })
    const outcome = await executeOnce({ module, input, limits, ...(shared && { shared }) }, context.signal)
    if (outcome.kind !== 'completed')
      throw createProgramError(outcome.kind === 'fault' ? outcome.message : '')
    const { stdout, stderr, exitCode } = (await decodeOutcome(task.kind, outcome.result)).output
    if (exitCode !== 0) throw createProgramError(Buffer.from(stderr).toString())
    return Buffer.from(stdout).toString()
  }
}
