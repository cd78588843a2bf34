import type { DesignStepView } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { AssuranceMode, EnginePolicy } from '@askee/requester'
import type { ExecutorPolicy } from '@askee/sandbox'
import { FAULT_KINDS, type FaultKind } from '@askee/simulator/faults'
import { Command, InvalidArgumentError, Option } from 'commander'
import { EXIT_CODES, usageError } from '../exit.ts'
import type { DesignReport } from '../simulate/design/scenario.ts'
import {
  DEFAULT_ASSURANCE,
  type FaultyNodesOption,
  honestNodeShortageWarning,
  parseSimulationOptions,
} from '../simulate/options.ts'
import { createDetailsOption } from '../terminal/details.ts'
import {
  type JsonOption,
  printJson,
  printNote,
  printResult,
  printToStdout,
  stdoutFailureSignal,
} from '../terminal/output.ts'
import { createLimitOptions, type LimitOptions, toExecutionLimits } from './limits.ts'
import {
  addRefereeOptions,
  createAssuranceOption,
  createCommaListParser,
  createDecimalParser,
  createEnginesOption,
  createExecutorOption,
  createFaultToleranceOption,
  createIntegerParser,
  type RefereeOptions,
} from './options.ts'

/** Default time limit of a task with `--faulty`. It is short, because some faulty nodes never answer a task that they accept. */
const FAULTY_WALL_SECONDS = 60
const DEFAULT_AGENTS = 7
/** The maximum number of nodes with `--virtual`. */
const MAX_NODES = 1_000_000
const DEFAULT_VIRTUAL_NODES = 10_000
const DEFAULT_HOURS = 1
const MAX_HOURS = 168
/** Options that cannot be combined with `--virtual`. */
const REAL_ONLY = ['workload', 'module', 'input', 'scenario', 'engines', 'executor', 'rounds', 'live']

/** The options that each scenario reads, besides `--scenario`, `--json` and `--details`. */
const SCENARIO_OPTIONS = {
  design: ['executor', 'live', 'keep'],
  revoke: ['nodes', 'rounds', 'seed', 'executor'],
  day: ['seed'],
  impostor: ['seed'],
}

/** Default number of rounds of `--scenario revoke`; each takes a few seconds. */
const REVOCATIONS = 50

/** The number of trials for each kind of impostor. */
const IMPOSTORS = 200
const GENUINE_MESSAGES = 1_000_000

interface SimulateOptions extends LimitOptions, RefereeOptions, JsonOption {
  nodes?: number
  faulty: FaultyNodesOption
  virtual?: boolean
  requesters?: number
  maxConnections?: number
  hours?: number
  taskHours?: number
  f?: number
  faults?: FaultKind[]
  workload?: string[]
  module?: string[]
  input?: string[]
  seed: number
  executor: ExecutorPolicy
  engines: EnginePolicy
  designByDefault?: boolean
  scenario?: keyof typeof SCENARIO_OPTIONS
  assurance: AssuranceMode
  rounds?: number
  live?: boolean
  keep?: boolean
}

export function createSimulateCommand(): Command {
  const tolerated = createFaultToleranceOption()
  tolerated.description += ' (default: the number of faulty computers, at least 1; with --virtual 1)'
  const simulating = new Command('simulate')
    .description(
      'start real agents on this computer, let some of them cheat, and check every accepted result',
    )
    .option(
      '--nodes <count>',
      `number of volunteers (default: ${DEFAULT_AGENTS}, with --virtual ${DEFAULT_VIRTUAL_NODES})`,
      createIntegerParser(1, MAX_NODES),
    )
    .option(
      '--faulty <count>',
      'how many of them misbehave: a count, or a share such as 30%',
      countOrPercent,
      0,
    )
    .addOption(tolerated)
    .option(
      '--faults <list>',
      `how they misbehave: ${FAULT_KINDS.join(', ')} (default: the first six)`,
      createCommaListParser(FAULT_KINDS),
    )
    .option('--workload <name...>', 'only these workloads')
    .option('--module <file...>', 'modules of your own instead of the workloads')
    .option('--input <file...>', 'with --module: one task per input and module')
    .option(
      '--seed <number>',
      'random seed for the faults, or for the day',
      createIntegerParser(0, 4_294_967_295),
      1,
    )
    .option(
      '--virtual',
      'many computers without agents: the project and its volunteers on a virtual clock and network, with churn and many faults; from 10000 computers on, a light model of them',
    )
    .option(
      '--requesters <count>',
      'with --virtual: number of projects among which the computers are divided (default: one for every 20 computers)',
      createIntegerParser(1, MAX_NODES),
    )
    .option(
      '--max-connections <count>',
      "with --virtual: each project's connection limit (default: that of an agent with 16 GiB of memory)",
      createIntegerParser(1, MAX_NODES),
    )
    .option(
      '--hours <number>',
      `with --virtual: duration in virtual hours (default: ${DEFAULT_HOURS})`,
      createDecimalParser(0.01, MAX_HOURS),
    )
    .option(
      '--task-hours <number>',
      'with --virtual: tasks take this much CPU time, with checkpoints; reports the share of it that is lost',
      createDecimalParser(0.1, 16),
    )
    .addOption(
      new Option(
        '--scenario <name>',
        "instead of workloads: each mechanism of the design is shown and checked; consents are revoked in mid task; a person's day goes through the rules; or impostors pose as a volunteer. The last two run on a virtual clock, without agents",
      ).choices(['design', 'revoke', 'day', 'impostor']),
    )
    .option('--keep', 'run --scenario design, then keep its mesh running for your commands until Ctrl-C')
    .addOption(new Option('--design-by-default', 'without other options, run --scenario design').hideHelp())
    .option(
      '--rounds <count>',
      'how often each task is computed (default: 1); with --scenario revoke: how often consents are revoked (default: 50)',
      createIntegerParser(1, 10_000),
    )
    .addOption(createEnginesOption())
    .addOption(
      createAssuranceOption().default(DEFAULT_ASSURANCE, `${DEFAULT_ASSURANCE}, with --virtual strict`),
    )
  addRefereeOptions(simulating)
    .addOption(createExecutorOption())
    .addOption(createDetailsOption())
    .option('--json', 'print one object and nothing else on standard output')
    .option('--live', 'print what happens, one JSON object per line; the last one is the report')
    .action(run)
  for (const option of createLimitOptions()) {
    option.description = `with --module: ${option.description}`
    if (option.long === '--wall-seconds')
      option.default(option.defaultValue, `${option.defaultValue}, with --faulty ${FAULTY_WALL_SECONDS}`)
    simulating.addOption(option)
  }
  return simulating
}

async function run(given: SimulateOptions, command: Command): Promise<void> {
  const typed = command.options.filter(
    (option) => !option.hidden && command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (
    given.keep === true &&
    ((given.scenario ?? 'design') !== 'design' || given.virtual === true || given.json === true)
  )
    throw usageError('--keep cannot be combined with --json, --virtual or another scenario than design')
  warnOfIgnoredOptions(given, typed)
  if (given.scenario === 'day') return runDay(given)
  if (given.scenario === 'impostor') return runImpostors(given)
  if (given.virtual === true) return runVirtual(given, command)
  if (given.requesters !== undefined) throw usageError('--requesters needs --virtual')
  if (given.maxConnections !== undefined) throw usageError('--max-connections needs --virtual')
  if (given.hours !== undefined) throw usageError('--hours needs --virtual')
  if (given.taskHours !== undefined) throw usageError('--task-hours needs --virtual')
  const interrupted = new AbortController()
  const onSignal = (): void =>
    interrupted.abort(new AskeeError('simulate/interrupted', 'interrupted; there is no verdict'))
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) {
    process.on(name, onSignal)
    // npm repeats the terminal's signal at once. Only a later one may cut the clean-up short.
    process.once(name, () => setTimeout(() => process.off(name, onSignal), 2000).unref())
  }
  // The program that follows the events stops the mesh by closing its input, because Windows has no SIGTERM.
  if (given.keep === true && given.live === true) process.stdin.once('end', onSignal).resume()
  stdoutFailureSignal.addEventListener('abort', () => interrupted.abort(stdoutFailureSignal.reason))
  if (given.scenario === 'revoke') return runRevocations(given, interrupted.signal)
  if (
    given.scenario === 'design' ||
    given.keep === true ||
    (given.designByDefault === true && typed.length === 0)
  )
    return runDesign(given, typed, interrupted.signal)
  const limit = createLimitOptions().find(
    (option) => command.getOptionValueSource(option.attributeName()) === 'cli',
  )
  if (limit !== undefined && given.module === undefined) {
    throw usageError(`${limit.long} needs --module: the workloads have limits of their own`)
  }
  const { WORKLOADS } = await import('@askee/workloads')
  const isShortened = given.faulty !== 0 && command.getOptionValueSource('wallSeconds') === 'default'
  const options = parseSimulationOptions(
    { ...given, nodes: given.nodes ?? DEFAULT_AGENTS },
    [...WORKLOADS.keys()],
    toExecutionLimits(isShortened ? { ...given, wallSeconds: FAULTY_WALL_SECONDS } : given),
  )
  const shortage = honestNodeShortageWarning(options)
  if (shortage !== null) printNote(shortage)
  const { runSimulation } = await import('../simulate/simulate.ts')
  const { formatReport } = await import('../simulate/report.ts')
  const { isSimulationCorrect } = await import('../simulate/verdict.ts')
  const report = await runSimulation(options, interrupted.signal, given.live === true ? printJson : undefined)
  if (given.live === true) printJson({ type: 'report', report })
  else printResult(given, report, formatReport)
  process.exitCode = isSimulationCorrect(report) ? EXIT_CODES.ok : EXIT_CODES.failure
}

function findUnusedOptions(scenario: keyof typeof SCENARIO_OPTIONS, typed: readonly Option[]): Option[] {
  const used = ['scenario', 'json', 'details', ...SCENARIO_OPTIONS[scenario]]
  return typed.filter((option) => !used.includes(option.attributeName()))
}

/** Ignored options cause a warning and not an error, because released versions accepted them. */
function warnOfIgnoredOptions({ scenario, faults, faulty }: SimulateOptions, typed: readonly Option[]): void {
  if (scenario === undefined) {
    if (faults !== undefined && faulty === 0) printNote('warning: --faults has no effect without --faulty')
  } else if (scenario !== 'design') {
    for (const { long } of findUnusedOptions(scenario, typed))
      printNote(`warning: ${long} has no effect with --scenario ${scenario}`)
  }
}

function countOrPercent(text: string): FaultyNodesOption {
  const [, percent] = /^(\d{1,3})%$/.exec(text) ?? []
  if (percent === undefined) return createIntegerParser(0, MAX_NODES)(text)
  if (Number(percent) > 100) throw new InvalidArgumentError('expected at most 100%')
  return { percent: Number(percent) }
}

async function runVirtual(given: SimulateOptions, command: Command): Promise<void> {
  const other = REAL_ONLY.find((name) => command.getOptionValueSource(name) === 'cli')
  if (other !== undefined) throw usageError(`--${other} needs real agents; leave out --virtual`)
  const { parseVirtualMeshOptions } = await import('../simulate/virtual/options.ts')
  const { simulateVirtually } = await import('../simulate/virtual/run.ts')
  const { formatVirtualReport } = await import('../simulate/virtual/report.ts')
  const assurance = command.getOptionValueSource('assurance') === 'cli' ? given.assurance : 'strict'
  const options = parseVirtualMeshOptions({
    nodes: DEFAULT_VIRTUAL_NODES,
    hours: DEFAULT_HOURS,
    ...given,
    assurance,
  })
  const shortage = honestNodeShortageWarning(options)
  if (shortage !== null) printNote(shortage)
  printResult(given, await simulateVirtually(options), formatVirtualReport)
}

async function runDesign(
  given: SimulateOptions,
  typed: readonly Option[],
  signal: AbortSignal,
): Promise<void> {
  const [other] = findUnusedOptions('design', typed)
  if (other !== undefined)
    throw usageError(`${other.long} cannot be combined with ${given.keep ? '--keep' : '--scenario design'}`)
  const { simulateDesign } = await import('../simulate/design/scenario.ts')
  const { DESIGN_INTRODUCTION, formatConclusion, formatStep } = await import('../simulate/design/report.ts')
  const emit = given.live === true ? printJson : undefined
  const print = given.live === true || given.json === true ? printNote : printToStdout
  const onStep = (step: DesignStepView): void => {
    print(formatStep(step))
    emit?.({ type: 'step', step })
  }
  print(DESIGN_INTRODUCTION)
  const onReport = (report: DesignReport): void => {
    if (emit === undefined) printResult(given, report, formatConclusion)
    else emit({ type: 'report', report })
    process.exitCode = report.passed ? EXIT_CODES.ok : EXIT_CODES.failure
  }
  await simulateDesign(
    { executor: given.executor, keep: given.keep === true, onStep, onReport, emit },
    signal,
  ).finally(() => given.keep && process.stdin.destroy())
}

async function runDay(given: SimulateOptions): Promise<void> {
  const { simulateDay, formatDayTimeline } = await import('@askee/simulator/scenarios/day')
  conclude(given, simulateDay(given.seed), formatDayTimeline)
}

async function runImpostors(given: SimulateOptions): Promise<void> {
  const { simulateImpostors } = await import('@askee/simulator/scenarios/impostor')
  const { formatImpostorReport } = await import('../simulate/impostor-report.ts')
  const report = await simulateImpostors({ seed: given.seed, trials: IMPOSTORS, messages: GENUINE_MESSAGES })
  conclude(given, report, formatImpostorReport)
}

async function runRevocations(given: SimulateOptions, signal: AbortSignal): Promise<void> {
  const { simulateRevocations } = await import('@askee/simulator/scenarios/revoke')
  const { formatRevocationReport } = await import('../simulate/revocation-report.ts')
  const { scenarioLauncher } = await import('../simulate/launcher.ts')
  const { CONDITIONS } = await import('../simulate/simulate.ts')
  printNote(CONDITIONS)
  const { nodes = DEFAULT_AGENTS, rounds = REVOCATIONS, seed, executor } = given
  const report = await simulateRevocations(scenarioLauncher, { nodes, rounds, seed, executor }, signal)
  conclude(given, report, formatRevocationReport)
}

/** Prints a scenario's report, and sets the exit code. */
function conclude<T extends { passed: boolean }>(
  given: JsonOption,
  report: T,
  format: (report: T) => string,
): void {
  printResult(given, report, format)
  process.exitCode = report.passed ? EXIT_CODES.ok : EXIT_CODES.failure
}
