import { relative } from 'node:path'
import type { ControlClient } from '@askee/client'
import { shellQuote } from '@askee/core'
import { escapeTerminalText, formatCount, formatDuration } from '@askee/core/text'
import { MIB } from '@askee/core/units'
import {
  adviseAdaptive,
  DEFAULT_COMPARE_TIME,
  DEFAULT_RUN_OPTIONS,
  listSentFiles,
  MAX_MEMORY_MB,
  type ParameterSweep,
  type ParsedRunOptions,
  type PlannedJob,
  parseRunOptions,
  parseSweep,
  planJob,
  runJobLocally,
  runJobOnMesh,
} from '@askee/jobs'
import { Command, InvalidArgumentError, Option } from 'commander'
import { EXIT_CODES } from '../../exit.ts'
import { tuneForLargeInputs } from '../../garbage-collection.ts'
import { structureHelp } from '../../help.ts'
import { printNote, printToStdout } from '../../terminal/output.ts'
import { type ClientOptions, createClient } from '../client.ts'
import { parseTaskTime } from '../limits.ts'
import { collectOptionValues, createExecutorOption, createIntegerParser } from '../options.ts'
import { addCampaignOptions, JOB_OPTION_GROUPS } from './campaign-options.ts'
import { InterruptNotice } from './interrupt-notice.ts'
import { createTerminalContext } from './job-events.ts'
import { assertSupportedPythonPackage } from './python-package.ts'
import { reportWhileWaiting } from './waiting.ts'

interface RunCommandOptions extends ParsedRunOptions, ClientOptions {
  readonly dryRun?: boolean
  readonly details?: boolean
  readonly omit?: readonly string[]
  readonly initialMemoryMb?: number
}

export function runProgramCommand(): Command {
  const running = new Command('run')
    .description(
      'run a program or a Python script on the computers of volunteers, once for each input, or once if there is none',
    )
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
    .option('--no-header', 'the table has no header: every row is a task, with the cells {1}, {2} and so on')
    .option(
      '--sweep <list>',
      'NAME=VALUES: one task per value, as in seed=1..1000 or rate=0.1,0.2; can be repeated',
      parseSweepOption,
    )
    .option(
      '--template <file>',
      'a settings file that each task gets with its {NAME} filled in. FILE=NAME renames it, and {COLUMN}=NAME renames the file of a row; can be repeated',
      collectOptionValues,
    )
    .option('--decimal-comma', 'pass a cell such as 0,5 as 0.5')
    .option('--no-decimal-comma', 'pass such a cell as it is')
    .option(
      '--literal',
      'take rows and sweep values as written, even if they look like comments, totals, ranges or missing files',
    )
    .option('--env <setting>', 'NAME=VALUE: an environment variable; can be repeated', parseEnvOption)
    .option('--files <file...>', 'files and folders that every task can read; sent to each volunteer once')
    .option(
      '--absolute-files <file...>',
      'like --files, but tasks find them at their absolute paths, which volunteers see',
    )
    .option(
      '--absent <pattern>',
      'a path or environment variable that tasks lack on purpose, although you have it; can be repeated',
      collectOptionValues,
    )
    .option('--follow-links', 'also send what links lead to outside the named files and folders')
    .option(
      '--output-dir <directory>',
      'writes NAME.out for each input as its result is accepted, and the table results.csv',
    )
    .option(
      '--results <file>',
      "also write each task's standard output to this file, as in sums/{/.}.txt; can be repeated",
      collectOptionValues,
    )
    .option(
      '--return <file>',
      'a file that each task writes, as its arguments name it: it is copied to the same path here; can be repeated',
      collectOptionValues,
    )
    .option(
      '--placeholder <text>',
      'the text in the arguments that stands for the input file',
      DEFAULT_RUN_OPTIONS.placeholder,
    )
    .option(
      '--runtime <path>',
      'the interpreter for a script, built for WASI: its module or its folder. Default for .py: Python with NumPy',
    )
    .option('--ok-exit <list>', 'exit codes besides 0 that count as success, such as 10,20', exitCodes)
    .option(
      '--compare-with <program>',
      'also run up to three tasks with this native build or interpreter, and compare the results. Default for .py: python3, if it can be contained',
    )
    .addOption(
      new Option(
        '--compare <level>',
        'whether a difference from the native run stops the job, or causes a warning',
      )
        .choices(['warn', 'error'])
        .default('error'),
    )
    .option('--no-compare', 'run nothing natively')
    .option(
      '--compare-time <time>',
      `time allowed for the native runs (default: ${formatDuration(DEFAULT_COMPARE_TIME)})`,
      parseTaskTime,
    )
    .option('--local', 'run the first input here, in the same sandbox, and send nothing')
    .addOption(new Option('--all', 'with --local: run every input'))
    .addOption(
      new Option('--task <name>', 'with --local: run the task whose result has this name').conflicts('all'),
    )
    .addOption(
      new Option(
        '--retry-failed',
        'run only the tasks that failed or have no result, even if the program has changed',
      ).conflicts('local'),
    )
    .option('--resend', "send the output folder's unfinished tasks although another agent has them")
    .option('--dry-run', 'list the commands of the tasks and the files that would be sent, and run none')
    .addOption(createExecutorOption())
    .addOption(
      new Option('--omit <package...>', 'internal: packages that are unlikely to be used').hideHelp(),
    )
    .addOption(
      new Option('--initial-memory-mb <MiB>', 'internal: the memory that a task starts with')
        .argParser(createIntegerParser(1, MAX_MEMORY_MB))
        .hideHelp(),
    )
    .hook('preAction', tuneForLargeInputs)
    .action(run)
  return structureHelp(addCampaignOptions(running, 'invitation'), JOB_OPTION_GROUPS, {
    'Try the first input on this computer': "askee run count.wasm --each 'data/*.txt' --local",
    'One task for each file; repeat the command to resume':
      "askee run count.wasm --each 'data/*.txt' --output-dir results -- {}",
    'A Python script with 1000 seeds': 'askee run model.py --sweep seed=1..1000 --output-dir out -- {seed}',
  })
}

function exitCodes(list: string, earlier: readonly number[] = []): number[] {
  const codes = list.split(',').map((code) => code.trim())
  if (!codes.every((code) => /^-?\d{1,10}$/.test(code)))
    throw new InvalidArgumentError('Expected exit codes separated by commas, such as 10,20.')
  return [...earlier, ...codes.map(Number)]
}

/** Parses one `--env NAME=VALUE`. A name alone takes its value from this process, as in GNU parallel. */
function parseEnvOption(text: string, earlier: Record<string, string> = {}): Record<string, string> {
  const [, name, value = process.env[name ?? '']] = /^([A-Za-z_][\w.]*)(?:=(.*))?$/s.exec(text) ?? []
  if (name === undefined) throw new InvalidArgumentError('Expected NAME=VALUE, such as OMP_NUM_THREADS=1.')
  if (value === undefined) throw new InvalidArgumentError(`${name} is not set here. Write ${name}=VALUE.`)
  return { ...earlier, [name]: value }
}

function parseSweepOption(text: string, earlier?: readonly ParameterSweep[]): ParameterSweep[] {
  try {
    return parseSweep(text, earlier)
  } catch (error) {
    throw new InvalidArgumentError((error as Error).message)
  }
}

async function run(
  program: string,
  args: readonly string[],
  options: RunCommandOptions,
  command: Command,
): Promise<void> {
  const {
    data: _data,
    control: _control,
    host: _host,
    json: _json,
    details: _details,
    dryRun,
    omit: omittedPackages,
    initialMemoryMb,
    ...given
  } = options
  const assurance = command.getOptionValueSource('assurance') === 'default' ? undefined : given.assurance
  assertSupportedPythonPackage(options.files)
  const parsed = parseRunOptions({ ...given, assurance })
  const again = options.outputDir === undefined ? undefined : ', and the same command resumes it'
  const notice = new InterruptNotice(again)
  const context = createTerminalContext(
    (awaited) => reportWhileWaiting(createClient(options), { ...awaited, again, onPoll: notice.onPoll }),
    notice.onEvent,
  )
  const job = await planJob(program, args, parsed, { ...context, omittedPackages, initialMemoryMb })
  if (dryRun === true) {
    printTaskCommands(job)
    if (options.local !== true) await adviseOnDryRun(job, options)
  } else if (options.local === true) process.exitCode ||= await runJobLocally(job)
  else {
    using _listener = notice.listen()
    if (!(await runJobOnMesh(job, createClient(options)))) process.exitCode = EXIT_CODES.failure
  }
}

/** A dry run needs no agent, so it neither offers to start one nor logs in to a server. */
async function adviseOnDryRun(
  { options, definitions, context }: PlannedJob,
  agent: ClientOptions,
): Promise<void> {
  const advise = (client?: ControlClient) => adviseAdaptive(client, options, definitions.length)
  const client = agent.host === undefined ? createClient({ ...agent, json: true }) : undefined
  const advice = await advise(client).catch(() => advise())
  if (advice !== undefined) context.emit(advice)
}

/** `askee run --dry-run`: prints each task's command in shell syntax, with the files that would be sent with it. */
function printTaskCommands(planned: PlannedJob): void {
  const { invocation, definitions } = planned
  const quoted = (word: string): string => escapeTerminalText(shellQuote(word))
  for (const job of definitions) {
    const { args, env, isPiped, inputPaths, attached } = invocation.commandOf(job)
    const source = job.input.path === null ? undefined : relative('.', job.input.path) || '.'
    const files = [
      ...(source !== undefined && inputPaths.length > 0 ? [source] : []),
      ...[...attached.values(), ...invocation.templateSources].map((path) => relative('.', path)),
    ]
    const words = [
      ...Object.entries(env).map(([name, value]) => `${name}=${quoted(value)}`),
      ...[invocation.name, ...args].map(quoted),
      ...(source !== undefined && isPiped ? ['<', quoted(source)] : []),
      ...(files.length > 0 ? [' # with', ...files.map(quoted)] : []),
    ]
    printToStdout(words.join(' '), 'verbatim')
  }
  printNote('Volunteers would receive these commands, and these files (bytes):')
  for (const { source, target, size } of listSentFiles(planned))
    printNote(
      `${String(size).padStart(12)}  ${quoted(relative('.', source))}${target === source ? '' : ` -> ${quoted(target)}`}`,
    )
  const { packages = [], runtimeBytes } = planned
  if (runtimeBytes !== undefined)
    printNote(
      `Each volunteer also needs the runtime, once: up to ${(runtimeBytes / MIB).toFixed(1)} MiB before compression`,
    )
  const files = [...invocation.common.files, ...packages]
  const bytes = files.reduce((sum, { size }) => sum + size, 0)
  const shared =
    files.length === 0
      ? ''
      : ` that ${definitions.length === 1 ? 'has' : 'share'} ${formatCount(files.length, 'file')} (${(bytes / MIB).toFixed(1)} MiB)`
  printNote(`${formatCount(definitions.length, 'task')}${shared}; nothing was sent`)
}
