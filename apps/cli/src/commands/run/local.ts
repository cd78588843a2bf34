import { AskeeError } from '@askee/core'
import { instrument } from '@askee/wasm'
import { EXIT } from '../../exit.ts'
import { cpuTimeText } from '../../terminal/duration.ts'
import { printable, printNote, printNoteText, printText } from '../../terminal/output.ts'
import { withProgress } from '../../terminal/progress-line.ts'
import { memoryAdvice, timeAdvice, trapLines } from '../../terminal/traps.ts'
import { withExecutor } from '../local-executor.ts'
import { lacksMemory } from './collect.ts'
import { type InputFile, type Invocation, inputEncoder } from './inputs.ts'
import type { RunPlan } from './mesh.ts'
import { type Ending, endingOf, failureOf, okExitLines, unlessAccepted, writeEnding } from './outputs.ts'
import { RunRecord } from './record.ts'
import { readTasks, reserveResults } from './tasks.ts'

type LocalPlan = Pick<RunPlan, 'task' | 'limits' | 'options'>

/** `askee run --local`: runs the first input on this machine, and prints what the program wrote. */
export async function runFirst(
  plan: LocalPlan,
  invocation: Invocation,
  files: readonly InputFile[],
): Promise<void> {
  const {
    task,
    limits,
    options: { outputDir, okExit },
  } = plan
  const first = files[0] as InputFile
  const record = new RunRecord(outputDir)
  // All inputs are named, so that the first gets the name that it has in a run on the mesh.
  const [named] = outputDir === undefined ? [] : await readTasks(files, invocation, plan, record, outputDir)
  // The entry matches no task, so a verified result replaces this one.
  if (named !== undefined) reserveResults([named], record, outputDir)
  const input = (await inputEncoder(task.kind, invocation))(first)
  const { ending, fuel, cpuTimeMs } = await execute(plan, input)
  const failure =
    named === undefined || outputDir === undefined
      ? failureOf(ending)
      : writeEnding(outputDir, named.name, ending, okExit)
  printText(ending.output.stdout)
  printNoteText(ending.output.stderr)
  if (failure !== failureOf(ending)) printNote(failure ?? '')
  for (const line of trapLines([ending.trap], { limits, cpuTimeMs })) printNote(line)
  const isSuccess = unlessAccepted(failure, okExit) === null
  if (!isSuccess) for (const line of okExitLines([failure], okExit)) printNote(line)
  if (!isSuccess && lacksMemory(ending))
    printNote(`The program reports a lack of memory. ${memoryAdvice({ limits })}`)
  if (files.length > 1) printNote(`--local runs only the first of the ${files.length} inputs`)
  const unnamed =
    first.read().byteLength > 0
      ? 'standard input'
      : 'no input (name files with --each, or give one with < FILE)'
  printNote(
    `${printable(first.path ?? unnamed)} (${cpuTimeText(cpuTimeMs)} of CPU time): ${fuel} units of fuel`,
  )
  process.exitCode = isSuccess ? EXIT.ok : ending.output.exitCode || EXIT.failure
}

/**
 * Runs one task as a volunteer would: with the same module, limits and sandbox, and so with the same result.
 * @throws AskeeError `run/local` if it exceeded its time, or this machine could not run it
 */
async function execute(
  { task, limits, options }: LocalPlan,
  input: Uint8Array,
): Promise<{ ending: Ending; fuel: bigint; cpuTimeMs: number }> {
  const { bytes, withoutCheckpoints } = instrument(task.module, {
    maxMemoryBytes: limits.memoryBytes,
    checkpoints: true,
  })
  if (withoutCheckpoints !== undefined)
    printNote(
      `warning: this program cannot be checkpointed, so an interrupted task starts again: ${withoutCheckpoints}`,
    )
  return withExecutor(options.executor, async (executor) => {
    const execution = await executor.execute({ module: bytes, input, limits })
    const outcome = await withProgress(async (progress) => {
      let isRunning = true
      const show = async (): Promise<void> => {
        const { cpuTime } = await execution.usage()
        if (isRunning) progress.update(() => `running: ${cpuTimeText(cpuTime)} of CPU time`)
      }
      const timer = setInterval(() => void show().catch(() => undefined), 1000)
      return execution.outcome.finally(() => {
        isRunning = false
        clearInterval(timer)
      })
    })
    if (outcome.kind === 'completed') {
      const { cpuTime } = await execution.usage()
      return {
        ending: await endingOf(task.kind, outcome.result),
        fuel: outcome.result.fuel,
        cpuTimeMs: cpuTime,
      }
    }
    const why =
      outcome.kind !== 'fault'
        ? `it was stopped (${outcome.kind === 'killed' ? outcome.reason : outcome.kind})`
        : outcome.code === 'fault/wall-time'
          ? `it did not finish in time. ${timeAdvice({ limits })}`
          : `${outcome.message} (${outcome.code})`
    throw new AskeeError('run/local', `the program could not be run here: ${why}`)
  })
}
