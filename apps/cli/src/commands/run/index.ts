import { relative } from 'node:path'
import { INVITATION_LIMITS } from '@askee/consent/terms'
import { errorCode, errorText, shellQuote } from '@askee/core'
import { HOUR, MIB } from '@askee/core/units'
import { Command, InvalidArgumentError, Option } from 'commander'
import { usageError } from '../../exit.ts'
import { formatCount } from '../../terminal/count.ts'
import { makeCommandsPasteable, printHint } from '../../terminal/hints.ts'
import { escapeTerminalText, printNote, printToStdout } from '../../terminal/output.ts'
import { addCampaignOptions, selectAssuranceLevel } from '../campaign-options.ts'
import { assertWithinInvitationLimits, type CampaignTerms, resolveCampaignTerms } from '../campaign-terms.ts'
import { createClient } from '../client.ts'
import { readModule } from '../files.ts'
import { MAX_INLINE_INPUT_BYTES } from '../inputs.ts'
import {
  DEFAULT_LIMIT_OPTIONS,
  DEFAULT_MEMORY_AND_TIME,
  MAX_MEMORY_MB,
  MAX_OUTPUT_KB,
  type MemoryAndTimeLimits,
  toExecutionLimits,
} from '../limits.ts'
import { collectOptionValues, createExecutorOption } from '../options.ts'
import { limitToDeclaredMemory, readCheckerModule } from '../send-campaign.ts'
import { prepareModule } from '../task-module.ts'
import { CommonFiles, MAX_INLINE_FILE_BYTES } from './common-files.ts'
import { parseEnvOption, TaskCommandBuilder } from './invocation.ts'
import { generateJobs, isParameterUsedAsInput, type JobDefinition, type RunOptions } from './jobs.ts'
import { type MeshRunPlan, runOnMesh } from './mesh.ts'
import { findProgram } from './program.ts'
import { parseSweep } from './sweep.ts'
import { DEFAULT_PLACEHOLDER } from './template.ts'

/** The memory and time limits that a new invitation asks for by default. */
const DEFAULT_INVITATION_LIMITS: MemoryAndTimeLimits = {
  memoryBytes: INVITATION_LIMITS.ramMbMax * MIB,
  timeMs: INVITATION_LIMITS.maxDurationHours * HOUR,
}
/** The longest deadline that agents of earlier versions accept for every kind of work. */
const LEGACY_DEADLINE_MINUTES = 480

export function runProgramCommand(): Command {
  const running = new Command('run')
    .description('run a program or a Python script on the machines of volunteers, once for each input')
    .argument(
      '<program>',
      'a program compiled for WASI preview 1, for example by clang, rustc or go; or a .py script',
    )
    .argument(
      '[arguments...]',
      'arguments for the program, after --; {} stands for the input file, {NAME} for a parameter, and {.} {/} {//} {/.} {#} are as in GNU parallel; without {} the input is standard input',
    )
    .option(
      '--each <file...>',
      'one task per file, or per folder; quoted patterns like "data/*.csv" work too',
    )
    .option(
      '--input-dir <directory>',
      'one task for each file in it, except hidden ones; can be repeated',
      collectOptionValues,
    )
    .option('--params <file>', 'a CSV table: one task per row; a cell that names a file brings it along')
    .option(
      '--sweep <list>',
      'NAME=VALUES: one task per value, as in seed=1..1000 or rate=0.1,0.2; can be repeated',
      parseSweep,
    )
    .option('--decimal-comma', 'pass a cell such as 0,5 as 0.5')
    .option('--no-decimal-comma', 'pass such a cell as it is')
    .option('--env <setting>', 'NAME=VALUE: an environment variable; can be repeated', parseEnvOption)
    .option('--files <file...>', 'files and folders that every task can read; sent to each volunteer once')
    .option(
      '--output-dir <directory>',
      'writes NAME.out for each input as its result is accepted, and results.csv if there are parameters',
    )
    .option(
      '--placeholder <text>',
      'the text in the arguments that stands for the input file',
      DEFAULT_PLACEHOLDER,
    )
    .option(
      '--runtime <path>',
      'the interpreter for a script, built for WASI: its module or its folder. Default for .py: Python with NumPy',
    )
    .option('--ok-exit <list>', 'exit codes besides 0 that count as success, such as 10,20', exitCodes)
    .option('--local', 'run the first input here, in the same sandbox, and send nothing')
    .addOption(new Option('--all', 'with --local: run every input'))
    .option('--dry-run', 'list the commands of the tasks, and run none')
    .addOption(createExecutorOption())
    .action(run)
  return addCampaignOptions(running, 'invitation')
}

function exitCodes(list: string, earlier: readonly number[] = []): number[] {
  const codes = list.split(',').map((code) => code.trim())
  if (!codes.every((code) => /^-?\d{1,10}$/.test(code)))
    throw new InvalidArgumentError('Expected exit codes separated by commas, such as 10,20.')
  return [...earlier, ...codes.map(Number)]
}

async function run(program: string, args: readonly string[], options: RunOptions): Promise<void> {
  const { placeholder } = options
  if (placeholder === '') throw usageError('--placeholder is empty')
  // Node replaces the bytes of other encodings, so the program would get another argument.
  const damaged = args.find((word) => word.includes('\u{fffd}'))
  if (damaged !== undefined) throw usageError(`the argument ${escapeTerminalText(damaged)} is not in UTF-8`)
  if (options.all === true && options.local !== true) throw usageError('--all needs --local')
  const { env = {}, outputDir } = options
  const { jobs, parameters } = await generateJobs(options, [...args, ...Object.values(env)])
  const started = await findProgram(program, options)
  const module = await readModule(started.module)
  const common = await CommonFiles.find({
    names: options.files ?? [],
    code: started.code,
    library: started.library,
    outputDir,
    // The many tasks of a sweep are sent fastest while their inputs fit into the request.
    inlineBytes: parameters.length > 0 ? MAX_INLINE_INPUT_BYTES / 2 : MAX_INLINE_FILE_BYTES,
  })
  const invocation = new TaskCommandBuilder({
    program: started,
    args,
    env,
    placeholder,
    parameters,
    isParameterUsedAsInput: isParameterUsedAsInput(options, parameters),
    common,
  })
  invocation.reportMissingFiles(jobs[0] as JobDefinition)
  const shared = await common.image()
  if (options.dryRun === true) return printTaskCommands(invocation, jobs)
  const isPlain =
    args.length + started.code.length === 0 &&
    [options.files, options.env].every((one) => one === undefined) &&
    parameters.length === 0
  const source = {
    path: started.module,
    module,
    isPlain,
    isShared: shared !== undefined,
    isInterpreter: started.code.length > 0,
  }
  if (options.local === true) {
    const { runLocally } = await import('./local.ts')
    const prepared = await prepare(source, options, DEFAULT_INVITATION_LIMITS)
    return runLocally({ ...prepared, shared }, invocation, jobs)
  }
  const client = createClient(options)
  const work = await resolveCampaignTerms(client, options)
  const checker = await readCheckerModule(options)
  const runWith = async (given: RunOptions, defaults: MemoryAndTimeLimits, areCeilings: boolean) => {
    const prepared = await prepare(source, given, defaults)
    assertWithinInvitationLimits(work, prepared.limits)
    await runOnMesh(client, { ...prepared, program, shared, work, checker, areCeilings }, invocation, jobs)
  }
  try {
    await runWith(options, await defaultLimits(work), true)
  } catch (error) {
    const cannotShare = 'the agent runs an older version, which cannot share files. Restart it: askee agent'
    if (shared !== undefined && errorCode(error) === 'control/not-found')
      throw usageError(makeCommandsPasteable(cannotShare))
    if (!/unrecognized key|"strict"\|"adaptive"/i.test(errorText(error))) throw error
    printHint(
      'warning: the agent runs an older version, so the default limits are lower. Restart it: askee agent',
    )
    const deadlineMinutes = options.deadlineMinutes ?? LEGACY_DEADLINE_MINUTES
    const assurance = options.assurance === 'audited' ? 'strict' : options.assurance
    const { referee: _, refereeBudget: __, ...known } = options
    await runWith({ ...known, deadlineMinutes, assurance }, DEFAULT_MEMORY_AND_TIME, false)
  }
}

/** Returns the default memory and time limits: those of the invitation, capped at the maximum for this kind of task. */
async function defaultLimits({ invited, kind }: CampaignTerms): Promise<MemoryAndTimeLimits> {
  if (invited === undefined) return DEFAULT_INVITATION_LIMITS
  const memoryBytes = Math.min(invited.memoryBytes, MAX_MEMORY_MB * MIB)
  // Every kind allows the usual time, and loading the package is slow.
  if (invited.timeMs <= DEFAULT_INVITATION_LIMITS.timeMs) return { memoryBytes, timeMs: invited.timeMs }
  const { MAX_DURATION_BY_KIND } = await import('@askee/compute')
  return { memoryBytes, timeMs: Math.min(invited.timeMs, MAX_DURATION_BY_KIND[kind]) }
}

/** The WebAssembly module of a run, and how it is used. */
interface Source {
  readonly path: string
  readonly module: Uint8Array
  /** Whether the tasks receive only standard input, and no arguments or files. */
  readonly isPlain: boolean
  readonly isShared: boolean
  readonly isInterpreter: boolean
}

/** Converts the program into an instrumented task module, and determines the limits with which its tasks run. */
async function prepare(
  { path: program, module, isPlain, isShared, isInterpreter }: Source,
  options: RunOptions,
  defaults: MemoryAndTimeLimits,
): Promise<Pick<MeshRunPlan, 'task' | 'limits' | 'options'>> {
  // Adaptive campaigns rely on a single volunteer only for outputs up to this size.
  // Volunteers that take shared data take large outputs too.
  const usualKb =
    options.assurance === 'adaptive' ? DEFAULT_LIMIT_OPTIONS.outputKb : isShared ? MAX_OUTPUT_KB : undefined
  const outputKb = options.outputKb ?? usualKb
  const limits = toExecutionLimits({ ...options, outputKb }, defaults)
  const isChecked = selectAssuranceLevel(options) === 'checked'
  const form = { input: isChecked ? 'plain' : 'described', stack: 'deep', shared: isShared } as const
  let prepared = await prepareModule(program, module, { ...form, memoryBytes: limits.memoryBytes })
  const { memoryBytes } = DEFAULT_MEMORY_AND_TIME
  if (prepared.kind === 'task' && options.memoryMb === undefined && limits.memoryBytes > memoryBytes) {
    // Volunteers of earlier versions must allow all the memory of a module that is no WASI program. It keeps the larger
    // limit only if it declares that it needs it.
    prepared = await prepareModule(program, module, { ...form, memoryBytes }).catch(() => prepared)
  }
  // A checker sees only the standard input and output.
  const task = isChecked ? { ...prepared, kind: 'task' as const } : prepared
  if (task.kind === 'task' && !isPlain) {
    const why =
      prepared.kind === 'task'
        ? `${program} is not a WASI program`
        : 'only standard input and output are checked'
    throw usageError(`${why}: leave out arguments and --files, --env, --params and --sweep`)
  }
  if (task.kind === 'task' && options.okExit !== undefined)
    throw usageError('--ok-exit needs a WASI program and no checker: other tasks report no exit code')
  // Every interpreter imports them, whatever its script does.
  if (task.networkFunctions.length > 0 && !isInterpreter) {
    printNote(
      `${program} can use a network (${task.networkFunctions.join(', ')}); as a task it has no network access`,
    )
  }
  return { task, limits: limitToDeclaredMemory(task.admission, limits), options }
}

/** `askee run --dry-run`: prints each task's command in shell syntax, with the files that would be sent with it. */
function printTaskCommands(invocation: TaskCommandBuilder, jobs: readonly JobDefinition[]): void {
  const quoted = (word: string): string => escapeTerminalText(shellQuote(word))
  for (const job of jobs) {
    const { args, env, isPiped, inputPaths, attached } = invocation.commandOf(job)
    const source = job.input.path === null ? undefined : relative('.', job.input.path) || '.'
    const files = [
      ...(source !== undefined && inputPaths.length > 0 ? [source] : []),
      ...[...attached.values()].map((path) => relative('.', path)),
    ]
    const words = [
      ...Object.entries(env).map(([name, value]) => `${name}=${quoted(value)}`),
      ...[invocation.name, ...args].map(quoted),
      ...(source !== undefined && isPiped ? ['<', quoted(source)] : []),
      ...(files.length > 0 ? [' # with', ...files.map(quoted)] : []),
    ]
    printToStdout(words.join(' '))
  }
  const { files, bytes } = invocation.common
  const shared =
    files.length === 0
      ? ''
      : ` that share ${formatCount(files.length, 'file')} (${(bytes / MIB).toFixed(1)} MiB)`
  printNote(`${formatCount(jobs.length, 'task')}${shared}; nothing was sent`)
}
