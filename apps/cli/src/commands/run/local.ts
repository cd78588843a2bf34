import { AskeeError } from '@askee/core'
import type { Executor } from '@askee/sandbox'
import { instrument } from '@askee/wasm'
import { EXIT_CODES } from '../../exit.ts'
import { formatCpuTime } from '../../terminal/duration.ts'
import { escapeTerminalText, printNote, writeStderr, writeStdout } from '../../terminal/output.ts'
import { withProgress } from '../../terminal/progress-line.ts'
import { explainTraps, formatMemoryLimitAdvice, formatTimeLimitAdvice } from '../../terminal/traps.ts'
import { convertModuleWithCache, LARGE_MODULE_THRESHOLD_BYTES } from '../../toolchain/converted.ts'
import { withExecutor } from '../local-executor.ts'
import { isOutOfMemoryFailure } from './collect.ts'
import { createInputEncoder, type TaskCommandBuilder } from './invocation.ts'
import type { JobDefinition } from './jobs.ts'
import type { MeshRunPlan } from './mesh.ts'
import {
  decodeOutcome,
  describeFailure,
  ignoreAcceptedExitCode,
  suggestOkExitOption,
  type TaskOutcome,
  writeOutcome,
} from './outputs.ts'
import { RunRecord } from './record.ts'
import { writeResultsTable } from './results-table.ts'
import { buildPlannedTasks, type PlannedTask, reserveResultNames } from './tasks.ts'

type LocalPlan = Pick<MeshRunPlan, 'task' | 'limits' | 'shared' | 'options'>

interface LocalResult {
  readonly ending: TaskOutcome
  readonly fuel: bigint
  readonly cpuTimeMs: number
}

/** `askee run --local`: runs the first task on this machine, or all with `--all`, and prints what the program wrote. */
export async function runLocally(
  plan: LocalPlan,
  invocation: TaskCommandBuilder,
  jobs: readonly JobDefinition[],
): Promise<void> {
  const { outputDir, okExit, all, executor: policy } = plan.options
  const chosen = all === true ? jobs : jobs.slice(0, 1)
  const record = new RunRecord(outputDir)
  // All tasks are named, so that the first gets the name that it has in a run on the mesh.
  const tasks: PlannedTask[] =
    outputDir === undefined ? [] : await buildPlannedTasks(jobs, invocation, plan, record, outputDir)
  const encode = await createInputEncoder(plan.task.kind, invocation)
  const module = await instrumented(plan)
  const outcomes: { failure: string | null; cpuTimeMs: number }[] = []
  await withExecutor(policy, async (executor) => {
    for (const [i, job] of chosen.entries()) {
      const named = tasks[i]
      const input = encode(job, job.input.read())
      // The entry matches no task, so a verified result replaces this one.
      if (named !== undefined) reserveResultNames([named], record, outputDir)
      const result = await execute(executor, plan, module, input)
      const failure =
        named === undefined || outputDir === undefined
          ? describeFailure(result.ending)
          : writeOutcome(outputDir, named.name, result.ending, okExit)
      outcomes.push({ failure, cpuTimeMs: result.cpuTimeMs })
      report(plan, job, result, failure, jobs.length - chosen.length)
    }
  })
  if (outputDir === undefined) return
  const rows = tasks.map((task, i) => ({ ...task, entry: outcomes[i] }))
  writeResultsTable(outputDir, invocation.parameters, rows, okExit)
}

/** Prints a task's output and exit status. The first failed task sets the command's exit code. */
function report(
  { limits, options: { okExit } }: LocalPlan,
  { input, label }: JobDefinition,
  { ending, fuel, cpuTimeMs }: LocalResult,
  failure: string | null,
  skipped: number,
): void {
  writeStdout(ending.output.stdout)
  writeStderr(ending.output.stderr)
  if (failure !== describeFailure(ending)) printNote(failure ?? '')
  for (const line of explainTraps([ending.trap], { limits, cpuTimeMs })) printNote(line)
  const isSuccess = ignoreAcceptedExitCode(failure, okExit) === null
  if (!isSuccess) for (const line of suggestOkExitOption([failure], okExit)) printNote(line)
  if (!isSuccess && isOutOfMemoryFailure(ending))
    printNote(`The program reports a lack of memory. ${formatMemoryLimitAdvice({ limits })}`)
  if (skipped > 0) printNote(`--local runs only the first of the ${skipped + 1} inputs; --all runs every one`)
  const name =
    [input.path, label].filter(Boolean).join(', ') ||
    (input.read().byteLength > 0
      ? 'standard input'
      : 'no input (name files with --each, or give one with < FILE)')
  printNote(`${escapeTerminalText(name)} (${formatCpuTime(cpuTimeMs)} of CPU time): ${fuel} units of fuel`)
  process.exitCode ||= isSuccess ? EXIT_CODES.ok : ending.output.exitCode || EXIT_CODES.failure
}

async function instrumented({ task, limits }: LocalPlan): Promise<Uint8Array> {
  // Checkpoints change no result. Adding them only serves the warning below, and takes long for an interpreter.
  const checkpoints = task.module.byteLength < LARGE_MODULE_THRESHOLD_BYTES
  const options = { maxMemoryBytes: limits.memoryBytes, checkpoints }
  const convert = () => instrument(task.module, options)
  const converted = await convertModuleWithCache(task.module, options, 'for this machine', convert)
  const { bytes, withoutCheckpoints } = converted
  if (withoutCheckpoints !== undefined)
    printNote(
      `warning: this program cannot be checkpointed, so an interrupted task starts again: ${withoutCheckpoints}`,
    )
  return bytes
}

/**
 * Runs one task as a volunteer would: with the same module, limits and sandbox, and so with the same result.
 * @throws AskeeError `run/local` if the task exceeded its time limit, or this machine could not run it
 */
async function execute(
  executor: Executor,
  { task, limits, shared }: LocalPlan,
  module: Uint8Array,
  input: Uint8Array,
): Promise<LocalResult> {
  const execution = await executor.execute({ module, input, limits, ...(shared && { shared }) })
  const outcome = await withProgress(async (progress) => {
    let isRunning = true
    const show = async (): Promise<void> => {
      const { cpuTime } = await execution.usage()
      if (isRunning) progress.update(() => `running: ${formatCpuTime(cpuTime)} of CPU time`)
    }
    const timer = setInterval(() => void show().catch(() => undefined), 1000)
    return execution.outcome.finally(() => {
      isRunning = false
      clearInterval(timer)
    })
  })
  if (outcome.kind === 'completed') {
    const { cpuTime } = await execution.usage()
    const ending = await decodeOutcome(task.kind, outcome.result)
    return { ending, fuel: outcome.result.fuel, cpuTimeMs: cpuTime }
  }
  const why =
    outcome.kind !== 'fault'
      ? `it was stopped (${outcome.kind === 'killed' ? outcome.reason : outcome.kind})`
      : outcome.code === 'fault/wall-time'
        ? `it did not finish in time. ${formatTimeLimitAdvice({ limits })}`
        : `${outcome.message} (${outcome.code})`
  throw new AskeeError('run/local', `the program could not be run here: ${why}`)
}
