import { existsSync } from 'node:fs'
import { join, relative } from 'node:path'
import type { Phrase } from '@askee/client'
import { AskeeError, systemTimers } from '@askee/core'
import { escapeTerminalText, formatCount, formatCpuTime } from '@askee/core/text'
import {
  type ExecutionOutcome,
  type ExecutionRequest,
  type Executor,
  extractCheckpointOutput,
} from '@askee/sandbox'
import type { PreparedTask } from '@askee/wasi'
import { adviseOnTime, isCrash } from '../campaign/advice.ts'
import { MAX_TASK_TIME } from '../campaign/limits.ts'
import { createDifferenceError } from '../comparison/stopped.ts'
import { usageError } from '../errors.ts'
import { type Emit, type JobContext, type JobNotice, note, warning, withProgress } from '../events.ts'
import { phrase, withFlags } from '../phrase.ts'
import type { JobDefinition } from '../planning/combinations.ts'
import { ConditionSource } from '../planning/conditions.ts'
import { createInputEncoder, type TaskCommandBuilder } from '../planning/invocation.ts'
import {
  buildPlannedTasks,
  nameWithoutFolder,
  type PlannedTask,
  reserveResultNames,
} from '../planning/tasks.ts'
import { LARGE_MODULE_THRESHOLD_BYTES } from '../program/converted.ts'
import { instrumentForThisMachine } from '../program/prepare.ts'
import { OMITTED_PACKAGE_EXIT_CODE } from '../python/archive.ts'
import { hasTraceback } from '../python/unsupported.ts'
import { adviseOnAbsolutePaths } from '../results/absolute-paths.ts'
import { adviseOnFailedTasks } from '../results/failure-advice.ts'
import {
  createFileSaver,
  decodeOutcome,
  describeFailure,
  describeFiles,
  emitOutput,
  ignoreAcceptedExitCode,
  suggestOkExitOption,
  type TaskOutcome,
  writeOutcome,
} from '../results/outputs.ts'
import { RunRecord, type RunRecordEntry } from '../results/record.ts'
import { rejectOutcome } from '../results/rejection.ts'
import { observe } from '../results/reports.ts'
import { describeTask } from '../results/rows.ts'
import { findRemovedTasks, setAsideRemovedTasks } from '../results/set-aside.ts'
import { type ResultsTableRow, writeResultsTable } from '../results/table.ts'
import { findDifferingFile, isResultLost } from '../results/verify.ts'
import { reportBacktrace } from './backtrace.ts'
import { withExecutor } from './executor.ts'
import type { MeshRunPlan } from './mesh.ts'

/** The failure of a task that was stopped at its time limit. */
const OUT_OF_TIME = 'out-of-time'
/**
 * The CPU time beyond its limit in which a task can hand over its output. A task notices the request to stop only at its next
 * pause, which can be more than five seconds away on a slow computer.
 */
const STOP_GRACE_MS = 60_000
const POLL_MS = 250

interface LocalPlan
  extends Pick<
    MeshRunPlan,
    'task' | 'limits' | 'shared' | 'keyedShared' | 'options' | 'nativeCheck' | 'isObserved' | 'isPythonScript'
  > {
  /** Present if `task` is the small form of the Python runtime. */
  readonly prepareWhole: (() => Promise<PreparedTask>) | undefined
  /** The compiler's output, for a backtrace. The default Python runtime has none to give. */
  readonly compiled: Uint8Array | undefined
  readonly signal: AbortSignal | undefined
}

interface LocalResult {
  readonly ending: TaskOutcome
  readonly fuel: bigint
  readonly cpuTimeMs: number
}

/**
 * Runs the first task on this machine, or every task with the option `all`, and emits what the program wrote.
 * @returns 0, or the exit code of the first task that failed; 1 if that task has none, or if a stored result differs
 */
export async function runLocally(
  plan: LocalPlan,
  invocation: TaskCommandBuilder,
  jobs: readonly JobDefinition[],
  context: JobContext,
): Promise<number> {
  const { emit } = context
  const { outputDir, okExit, all, task: wanted, maxFailures, executor: policy } = plan.options
  const record = new RunRecord(outputDir)
  // All tasks are named, so that the first gets the name that it has in a run on the mesh.
  const tasks: PlannedTask[] =
    outputDir === undefined && wanted === undefined
      ? []
      : await buildPlannedTasks(jobs, invocation, plan, record, outputDir, emit)
  const names = tasks.length > 0 ? tasks.map(({ name }) => name) : nameWithoutFolder(jobs)
  if (outputDir !== undefined && all === true) {
    const changed = findRemovedTasks(new Set(names), invocation.parameters.length > 0, { record, outputDir })
    // A trial leaves the volunteers' results alone.
    const local = changed.filter(([, { campaign, idempotencyKey }]) => !campaign && !idempotencyKey)
    setAsideRemovedTasks(local, { record, outputDir }, emit)
  }
  const first = wanted === undefined ? 0 : findTask(tasks, wanted)
  const chosen = all === true ? jobs : jobs.slice(first, first + 1)
  const encode = await createInputEncoder(plan.task.kind, invocation)
  const conditionSource = new ConditionSource(invocation, chosen.length)
  const executeTask = await createTaskRunner(plan, emit)
  const outcomes: ResultsTableRow['entry'][] = tasks.map((task) =>
    findVerifiedEntry(task, record, outputDir ?? ''),
  )
  const verified = tasks.map(
    ({ name, hasNarrowIntegers }) =>
      Boolean(record.entries.get(name)?.campaign) &&
      !hasNarrowIntegers(record.entries.get(name) as RunRecordEntry) &&
      existsSync(join(outputDir ?? '', `${name}.out`)) &&
      !isResultLost(outputDir ?? '', name, record.entries.get(name)?.written),
  )
  const hasOtherResults = verified.some((isVerified, i) => isVerified && outcomes[i] === undefined)
  let exitCode = 0
  let failures = 0
  let { compiled } = plan
  const saveFiles = createFileSaver(context)
  const { nativeCheck } = plan
  const nameOf = ({ number, input, label }: JobDefinition): string =>
    tasks[number - 1]?.name ??
    ([input.path && relative(context.root, input.path), label].filter(Boolean).join() || 'output')
  const inputOf = (job: JobDefinition): Uint8Array => {
    const task = tasks[job.number - 1]
    return encode(job, job.input.read()).encode(task ? task.conditions : conditionSource.create())
  }
  nativeCheck.start(chosen)
  await withExecutor(policy, async (executor) => {
    const sampled = new Map<JobDefinition, { input: Uint8Array; result: LocalResult }>()
    for (const job of nativeCheck.selectDecisive(chosen)) {
      const input = inputOf(job)
      const result = await executeTask(executor, input)
      sampled.set(job, { input, result })
      if (result.ending.trap === null) nativeCheck.preview(job, nameOf(job), result.ending.output)
      const difference = await nativeCheck.settle()
      if (difference !== undefined) throw createDifferenceError(difference, false)
    }
    for (const [offset, job] of chosen.entries()) {
      if (failures === maxFailures)
        return emit(note('summary', `stopped after ${formatCount(failures, 'failed task')}`))
      plan.signal?.throwIfAborted()
      const i = first + offset
      const isKept = verified[i] === true
      const named = isKept ? undefined : tasks[i]
      const input = sampled.get(job)?.input ?? inputOf(job)
      // The entry matches no task, so a verified result replaces this one.
      if (named !== undefined) reserveResultNames([named], record, outputDir, emit)
      const executed = sampled.get(job)?.result ?? (await executeTask(executor, input))
      const name = nameOf(job)
      const hasFailed = ignoreAcceptedExitCode(describeFailure(executed.ending), okExit) !== null
      const observation = observe(executed.ending.output)
      const reason = hasFailed ? undefined : nativeCheck.reports.judge(job, name, observation)
      const isSaved = named !== undefined && outputDir !== undefined
      const result = reason
        ? { ...executed, ending: rejectOutcome(executed.ending, reason, isSaved) }
        : executed
      const failure =
        named === undefined || outputDir === undefined
          ? describeFailure(result.ending)
          : writeOutcome(outputDir, named.name, result.ending, okExit)
      if (!isKept) outcomes[i] = { failure, cpuTimeMs: result.cpuTimeMs }
      // A rejected output must not reach a pipe, even if it is saved.
      const shown = reason ? { ...result, ending: rejectOutcome(result.ending, reason, false) } : result
      report(plan, job, shown, failure, wanted === undefined ? jobs.length - chosen.length : 0, emit)
      const { output } = result.ending
      const isSuccess = ignoreAcceptedExitCode(failure, okExit) === null
      emit({
        type: 'result',
        index: i,
        name: names[i] ?? name,
        isUnsaved: isKept,
        failure: isSuccess ? null : failure,
        read: () => output,
      })
      if (outputDir === undefined) saveFiles(result.ending, job.number)
      else if (isKept) {
        const isSameTask = outcomes[i] !== undefined
        const differing = isSameTask ? findDifferingFile(outputDir, name, result.ending) : undefined
        emit(describeKeptResult(join(outputDir, `${name}.out`), isSameTask, differing))
        if (differing !== undefined) exitCode ||= 1
        saveFiles(result.ending, job.number)
      } else if (output.files.length > 0) {
        const folder = join(outputDir, isSuccess ? `${name}.files` : `${name}.failed/files`)
        emit(note('written-files', describeFiles(output.files, folder)))
      }
      if (reason) emit(note('task-failed', `${escapeTerminalText(name)}: ${reason}`))
      if (hasFailed) nativeCheck.reports.add(job, name, observation)
      if (isSuccess) nativeCheck.offer(job, name, () => output)
      else {
        if (!reason && failure !== OUT_OF_TIME) nativeCheck.offerFailure(job, name, failure ?? '')
        exitCode ||= output.exitCode || 1
        failures++
      }
      if (compiled !== undefined && isCrash(result.ending.trap)) {
        const { task, limits, shared, signal } = plan
        const request = { module: task.module, input, limits, ...(shared && { shared }) }
        await reportBacktrace(compiled, request, result.cpuTimeMs, signal, emit)
        // One is enough to start with, and each takes another run.
        compiled = undefined
      }
    }
  })
  await record.sync(tasks.slice(first, first + chosen.length).map(({ name }) => name))
  await nativeCheck.conclude({ isSilent: !nativeCheck.isWanted })
  // The table of another command stays with its results.
  if (outputDir === undefined || hasOtherResults || plan.options.isStaging) return exitCode
  const rows = tasks.map((task, i) => ({
    ...describeTask(task.job, context),
    name: task.name,
    entry: outcomes[i],
  }))
  writeResultsTable(outputDir, invocation.parameters, rows, okExit, emit)
  return exitCode
}

function findTask(tasks: readonly PlannedTask[], wanted: string): number {
  const index = tasks.findIndex(({ name }) => name === wanted)
  if (index >= 0) return index
  throw usageError(
    escapeTerminalText(`--task: there is no task ${wanted}. The first is named ${tasks[0]?.name}`),
  )
}

/** Returns the task's record entry if the output folder has a result that volunteers computed for it. */
function findVerifiedEntry(
  task: PlannedTask,
  record: RunRecord,
  outputDir: string,
): RunRecordEntry | undefined {
  const entry = record.entries.get(task.name)
  return entry !== undefined && task.isTaskOf(entry) && !isResultLost(outputDir, task.name, entry.written)
    ? entry
    : undefined
}

function describeKeptResult(path: string, isSameTask: boolean, differing: string | undefined): JobNotice {
  if (differing !== undefined)
    return warning(
      'changed-result',
      `${escapeTerminalText(differing)} differs from what the task gives here, and is left as it is. To check a whole job: askee help researchers/records`,
    )
  const kept = `kept the volunteers' result ${escapeTerminalText(path)}`
  if (isSameTask) return note('written-files', kept)
  return warning(
    'stale-result',
    `${kept}, which is from another program, input or options. To store this run's output, name another --output-dir`,
  )
}

/** Emits a task's output and exit status. */
function report(
  { task, limits, options: { okExit, absoluteFiles } }: LocalPlan,
  { input, label }: JobDefinition,
  { ending, fuel, cpuTimeMs }: LocalResult,
  failure: string | null,
  skipped: number,
  emit: Emit,
): void {
  emitOutput(ending, emit)
  if (failure !== describeFailure(ending)) emit(note('task-failed', failure ?? ''))
  if (ending.trap === OUT_OF_TIME) emit(note('task-failed', formatTimeout(limits)))
  if (failure !== null && ignoreAcceptedExitCode(failure, okExit) !== null) {
    const { stderr } = ending.output
    const advice = [
      ...adviseOnFailedTasks([{ failure, cpuTimeMs, stderr }], { limits, hasDeepStack: true }),
      ...(hasTraceback(stderr) ? [] : suggestOkExitOption([failure], okExit)),
      adviseOnAbsolutePaths(ending.output, task.module, absoluteFiles),
    ]
    for (const line of advice) if (line !== undefined) emit(note('advice', line))
  }
  if (skipped > 0)
    emit(
      note(
        'first-input-only',
        `--local runs only the first of the ${skipped + 1} inputs; --all runs every one`,
      ),
    )
  const name =
    [input.path, label].filter(Boolean).join(', ') ||
    (input.read().byteLength > 0 ? 'standard input' : 'no input')
  emit(
    note(
      'summary',
      `${escapeTerminalText(name)} (${formatCpuTime(cpuTimeMs)} of CPU time): ${fuel} units of fuel`,
    ),
  )
}

function formatTimeout(limits: LocalPlan['limits']): Phrase {
  return phrase`it did not finish in time. ${adviseOnTime({ limits })}`
}

/** Returns a function that runs one task. Once a task needs the whole Python runtime, it and all later tasks get that. */
async function createTaskRunner(
  plan: LocalPlan,
  emit: Emit,
): Promise<(executor: Executor, input: Uint8Array) => Promise<LocalResult>> {
  let module = await instrumented(plan, emit)
  let { prepareWhole } = plan
  return async (executor, input) => {
    const result = await execute(executor, plan, module, input, emit)
    if (prepareWhole === undefined || result.ending.output.exitCode !== OMITTED_PACKAGE_EXIT_CODE)
      return result
    emit(note('preparing', 'The task runs again, with the compiled code of all Python packages.'))
    module = await instrumented({ ...plan, task: await prepareWhole() }, emit)
    prepareWhole = undefined
    return execute(executor, plan, module, input, emit)
  }
}

async function instrumented(
  { task, limits, options: { task: wanted } }: LocalPlan,
  emit: Emit,
): Promise<Uint8Array> {
  // Checkpoints change no result. They save the output of a task that runs out of time, but take long to add to an interpreter.
  const checkpoints = wanted !== undefined || task.module.byteLength < LARGE_MODULE_THRESHOLD_BYTES
  const options = { maxMemoryBytes: limits.memoryBytes, checkpoints }
  const { bytes, withoutCheckpoints } = await instrumentForThisMachine(task.module, options, emit)
  if (withoutCheckpoints !== undefined)
    emit(
      warning(
        'no-checkpoints',
        `this program cannot be checkpointed, so an interrupted task starts again: ${withoutCheckpoints}`,
      ),
    )
  return bytes
}

/**
 * Runs one task as a volunteer would: with the same module, limits and sandbox, and so with the same result.
 * @throws AskeeError `run/local` if a task without checkpoints exceeded its time limit, or this machine could not run it
 */
async function execute(
  executor: Executor,
  { task, limits, shared, signal, options }: LocalPlan,
  module: Uint8Array,
  input: Uint8Array,
  emit: Emit,
): Promise<LocalResult> {
  const request = { module, input, limits, ...(shared && { shared }) }
  const runOn = (engine: Executor) => runAttempt(engine, request, signal, emit)
  let attempt = await runOn(executor)
  if (options.executor === 'best' && mayBeCompilerFailure(attempt.outcome)) {
    emit(note('module', 'V8 could not run the program; trying wasmtime, which compiles all of it first'))
    // If wasmtime is missing or fails too, V8's fault is reported.
    const second = await withExecutor('native', runOn).catch(() => undefined)
    if (second !== undefined && !mayBeCompilerFailure(second.outcome)) attempt = second
  }
  const { outcome, cpuTime } = attempt
  if (outcome.kind === 'completed') {
    const ending = await decodeOutcome(task.kind, outcome.result)
    return { ending, fuel: outcome.result.fuel, cpuTimeMs: cpuTime }
  }
  if (outcome.kind === 'checkpointed') {
    const ending = await decodeOutcome(task.kind, {
      output: extractCheckpointOutput(outcome.checkpoint),
      trap: OUT_OF_TIME,
    })
    return { ending, fuel: outcome.fuel, cpuTimeMs: cpuTime }
  }
  const cause = outcome.kind === 'killed' ? outcome.reason : outcome.code
  let why = outcome.kind === 'killed' ? `it was stopped (${cause})` : `${outcome.message} (${cause})`
  if (cause === 'fault/wall-time') why = withFlags(formatTimeout(limits))
  throw new AskeeError('run/local', `the program could not be run here: ${why}`)
}

/** V8 compiles each function in the task's process at its first call, so a failure of its compiler can look like any crash. */
function mayBeCompilerFailure(outcome: ExecutionOutcome): boolean {
  return (
    outcome.kind === 'fault' &&
    ['fault/module', 'fault/engine', 'fault/host-memory', 'fault/child-died'].includes(outcome.code)
  )
}

async function runAttempt(
  executor: Executor,
  request: ExecutionRequest,
  signal: AbortSignal | undefined,
  emit: Emit,
): Promise<{ outcome: ExecutionOutcome; cpuTime: number }> {
  const { wallTime } = request.limits
  const execution = await executor.execute({
    ...request,
    limits: { ...request.limits, wallTime: Math.min(MAX_TASK_TIME, wallTime + STOP_GRACE_MS) },
  })
  const kill = (): void => void execution.kill('cancelled').catch(() => undefined)
  if (signal?.aborted) kill()
  signal?.addEventListener('abort', kill)
  const outcome = await withProgress(emit, async (progress) => {
    let isRunning = true
    const show = async (): Promise<void> => {
      const { cpuTime } = await execution.usage()
      if (!isRunning) return
      progress({ step: 'run', done: cpuTime, total: wallTime })
      if (cpuTime < wallTime) return
      isRunning = false
      await execution.checkpoint().catch(() => execution.kill('fault/wall-time'))
    }
    const cancel = systemTimers.every(POLL_MS, () => void show().catch(() => undefined))
    return execution.outcome.finally(() => {
      isRunning = false
      cancel()
      signal?.removeEventListener('abort', kill)
    })
  })
  return { outcome, cpuTime: (await execution.usage()).cpuTime }
}
