import { readFileSync } from 'node:fs'
import { type Milliseconds, shuffled, systemRandom } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { FOREGROUND_WORKLOADS } from '../foreground/workloads.ts'
import type { FleetLauncher } from '../launcher.ts'
import { INTERFERENCE_CONDITIONS, type SteadyCondition } from './conditions.ts'
import {
  chooseLeastCertain,
  type InterferenceReport,
  judgeInterference,
  listUndecided,
  type MeasurementRound,
} from './report.ts'
import { type ConditionSample, InterferenceTestbed } from './testbed.ts'

export interface InterferencePlan {
  /** The time budget. The first rounds may exceed it on a busy machine. */
  readonly within: Milliseconds
  /** More time, for the workloads that are undecided after the budget. */
  readonly extension?: Milliseconds
  readonly executor: ExecutorPolicy
}

/** How long one workload is timed under one condition. Noise that lasts longer than a few blocks affects a whole round alike. */
const BLOCK: Milliseconds = 40
/** The rounds of each workload under the conditions that do not decide the verdict. Fewer give no usable confidence interval. */
const SURVEY_ROUNDS = 4
/** The rounds of each workload that show how much it scatters. */
const FIRST_RETURNS = 12
const STEADY_CONDITIONS: readonly SteadyCondition[] = INTERFERENCE_CONDITIONS.filter(
  (name) => name !== 'returning' && name !== 'frozen' && name !== 'alone-again',
)

export interface MeasuredInterference extends InterferenceReport {
  readonly rounds: number
  readonly blockMs: number
  readonly executor: string
  /** Whether the kernel divides CPU time between sessions first (sched_autogroup). */
  readonly autogroup: boolean
}

/**
 * Measures how much an agent slows down the user's foreground programs.
 * @param onRound called after each round with the number of completed rounds and the remaining time
 */
export async function measureInterference(
  launcher: FleetLauncher,
  { within, extension = 0, executor }: InterferencePlan,
  signal: AbortSignal,
  onRound: (round: number, left: Milliseconds) => void,
): Promise<MeasuredInterference> {
  let end = performance.now() + within
  const testbed = await InterferenceTestbed.open(launcher, executor, signal)
  try {
    const measured: MeasurementRound[] = []
    const record = (round: MeasurementRound): void =>
      onRound(measured.push(round), Math.max(0, end - performance.now()))
    const repeat = (count: number) => Array.from({ length: count }, () => FOREGROUND_WORKLOADS).flat()
    for (const foreground of repeat(SURVEY_ROUNDS)) {
      const blocks: Partial<Record<SteadyCondition, ConditionSample>> = {}
      // A new random order in each round spreads drift and carry-over effects over all conditions.
      for (const condition of shuffled(STEADY_CONDITIONS, systemRandom))
        blocks[condition] = await testbed.measure(condition, foreground, BLOCK, signal)
      record(blocks)
    }
    for (const foreground of repeat(FIRST_RETURNS))
      record(await testbed.measureReturn(foreground, BLOCK, signal))
    while (performance.now() < end)
      record(await testbed.measureReturn(chooseLeastCertain(measured), BLOCK, signal))
    const autogroup = hasAutogroup()
    const first = judgeInterference(measured, autogroup, systemRandom)
    const undecided = extension > 0 ? listUndecided(first) : []
    // There is only one extension, because every further evaluation would add a chance to pass by luck.
    end = performance.now() + extension
    while (undecided.length > 0 && performance.now() < end)
      for (const foreground of undecided) record(await testbed.measureReturn(foreground, BLOCK, signal))
    return {
      ...(undecided.length > 0 ? judgeInterference(measured, autogroup, systemRandom) : first),
      rounds: measured.length,
      blockMs: BLOCK,
      executor: testbed.executor,
      autogroup,
    }
  } finally {
    await testbed.close()
  }
}

function hasAutogroup(): boolean {
  try {
    return readFileSync('/proc/sys/kernel/sched_autogroup_enabled', 'utf8').trim() === '1'
  } catch {
    return false
  }
}
