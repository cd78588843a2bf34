import { AskeeError } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import type {
  ConditionReport,
  MeasuredInterference,
  SlowdownRow,
} from '@askee/simulator/scenarios/interference'
import { Command } from 'commander'
import { EXIT_CODES, usageError } from '../../exit.ts'
import { type JsonOption, printNote, printResult } from '../../terminal/output.ts'
import { alignRight, formatTable } from '../../terminal/table.ts'
import { createExecutorOption } from '../options.ts'

const QUICK_PLAN = { within: 150_000 }
const FULL_PLAN = { within: 330_000, extension: 240_000 }
const ROUNDS_PER_NOTE = 35

interface MeasureOptions extends JsonOption {
  readonly quick?: boolean
  readonly executor: ExecutorPolicy
}

export function createInterferenceCommand(): Command {
  return new Command('interference')
    .description('find out whether the work of Askee slows down the other programs of this computer')
    .addCommand(
      new Command('measure')
        .description(
          'time typical foreground work with and without busy test agents; takes six to ten minutes',
        )
        .option('--quick', 'finish within three minutes, with less certainty')
        .addOption(createExecutorOption())
        .option('--json', 'print one object')
        .action(measure),
    )
}

async function measure(options: MeasureOptions): Promise<void> {
  if (process.platform === 'win32')
    throw usageError('this command must suspend processes, which it cannot do on Windows')
  const { measureInterference } = await import('@askee/simulator/scenarios/interference')
  const { scenarioLauncher } = await import('../../simulate/launcher.ts')
  const plan = options.quick === true ? QUICK_PLAN : FULL_PLAN
  const interrupted = new AbortController()
  const stop = (): void =>
    interrupted.abort(new AskeeError('interference/interrupted', 'interrupted; there is no verdict'))
  process.once('SIGINT', stop).once('SIGTERM', stop)
  printNote('Leave the computer alone meanwhile, and close busy programs.')
  const report = await measureInterference(
    scenarioLauncher,
    { ...plan, executor: options.executor },
    interrupted.signal,
    (round, left) => {
      if (round % ROUNDS_PER_NOTE === 0) printNote(`${round} rounds, ${Math.round(left / 1000)} s left`)
    },
  ).catch((error: unknown) => {
    // Ctrl-C also stops the agents, so any later error is reported as the interruption.
    throw interrupted.signal.aborted ? interrupted.signal.reason : error
  })
  printResult(options, report, formatInterference)
  process.exitCode = report.verdict === 'pass' ? EXIT_CODES.ok : EXIT_CODES.failure
}

const CONDITIONS: Readonly<Record<ConditionReport['condition'], string>> = {
  'alone-again': 'nothing, measured again',
  idle: 'an agent without work',
  frozen: 'you are there',
  returning: 'you come back while it computes',
  'computing-quiet': 'allowed beside you: quiet',
  'computing-normal': 'allowed beside you: normal',
  computing: 'allowed beside you: full',
  'control-normal': 'control: an ordinary program',
  'control-nice': 'control: a nice program, own session',
}

const VERDICTS: Readonly<Record<MeasuredInterference['verdict'], string>> = {
  pass: 'PASS: no noticeable slowdown, as long as the rules allow no work beside you.',
  fail: 'FAIL: the slowdown is noticeable, even when the rules allow no work beside you.',
  inconclusive: 'INCONCLUSIVE: this run proves nothing.',
}

/** Formats the confidence interval of each workload's slowdown under each condition, and the verdict. */
export function formatInterference({ conditions, verdict, reason, limit }: MeasuredInterference): string {
  const [first] = conditions
  const foregrounds = (first?.rows ?? []).filter(({ statistic }) => statistic === 'median')
  const columns = ['beside', '', ...foregrounds.map(({ foreground }) => alignRight(foreground)), 'verdict']
  const rows = conditions.flatMap(({ condition, verdict, rows }) =>
    (['median', 'p99'] as const).map((statistic) => [
      statistic === 'median' ? CONDITIONS[condition] : '',
      statistic,
      ...rows.filter((row) => row.statistic === statistic).map(cell),
      statistic === 'median' ? verdict : '',
    ]),
  )
  return [
    formatTable(columns, rows),
    '',
    `Slowdown in per cent against a run without Askee, as 95 % confidence intervals. The limit is ${100 * limit} %.`,
    VERDICTS[verdict],
    ...(reason === null ? [] : [`Why: ${reason}.`]),
  ].join('\n')
}

function cell({ low, high }: SlowdownRow): string {
  return `${percent(low)} to ${percent(high)}`
}

function percent(share: number): string {
  const value = 100 * share
  return Math.abs(value) < 10 ? value.toFixed(1) : value.toFixed(0)
}
