import { readFileSync } from 'node:fs'
import { type Milliseconds, shuffled, systemRandom } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import { FOREGROUND_WORKLOADS } from '../foreground/workloads.ts'
import type { FleetLauncher } from '../launcher.ts'
import {
  CONDITIONS_UNDER_DEFAULT_RULES,
  INTERFERENCE_CONDITIONS,
  type InterferenceCondition,
} from './conditions.ts'
import {
  chooseLeastCertain,
  type InterferenceReport,
  judgeInterference,
  type MeasurementRound,
} from './report.ts'
import { type ConditionSample, InterferenceTestbed } from './testbed.ts'

export interface InterferencePlan {
  /** The time budget. The first rounds may exceed it on a busy machine. */
  readonly within: Milliseconds
  readonly executor: ExecutorPolicy
}

/**
 * How long one workload is timed under one condition. A round times one workload under several conditions, within about a
 * second. Noise that lasts longer than that affects all of them alike.
 */
const BLOCK: Milliseconds = 80
/** The first rounds of each workload cover all conditions. Fewer give no usable confidence interval. */
const SURVEY_ROUNDS = 5
/** The later rounds cover only what the verdict needs. */
const DECIDING_CONDITIONS = ['alone', 'alone-again', ...CONDITIONS_UNDER_DEFAULT_RULES] as const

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
  { within, executor }: InterferencePlan,
  signal: AbortSignal,
  onRound: (round: number, left: Milliseconds) => void,
): Promise<MeasuredInterference> {
  const end = performance.now() + within
  const testbed = await InterferenceTestbed.open(launcher, executor, signal)
  try {
    const measured: MeasurementRound[] = []
    const survey = Array.from({ length: SURVEY_ROUNDS }, () => FOREGROUND_WORKLOADS).flat()
    while (measured.length < survey.length || performance.now() < end) {
      const surveyed = survey[measured.length]
      const foreground = surveyed ?? chooseLeastCertain(measured)
      const blocks: Partial<Record<InterferenceCondition, ConditionSample>> = {}
      // A new random order in each round spreads drift and carry-over effects over all conditions.
      for (const condition of shuffled(
        surveyed ? INTERFERENCE_CONDITIONS : DECIDING_CONDITIONS,
        systemRandom,
      ))
        blocks[condition] = await testbed.measure(condition, foreground, BLOCK, signal)
      measured.push(blocks)
      onRound(measured.length, Math.max(0, end - performance.now()))
    }
    const autogroup = hasAutogroup()
    return {
      ...judgeInterference(measured, autogroup, systemRandom),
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
