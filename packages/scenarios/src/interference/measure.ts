import { readFileSync } from 'node:fs'
import { type Milliseconds, shuffled, systemRandom } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { FleetLauncher } from '../launcher.ts'
import { INTERFERENCE_CONDITIONS, type InterferenceCondition } from './conditions.ts'
import { type InterferenceReport, judgeInterference, type MeasurementRound } from './report.ts'
import { type ConditionSample, InterferenceTestbed } from './testbed.ts'

export interface InterferencePlan {
  readonly rounds: number
  /** How long one condition is measured in one round. */
  readonly block: Milliseconds
  /** The time budget. After the minimum number of rounds, no round starts that would exceed it. */
  readonly within: Milliseconds
  readonly executor: ExecutorPolicy
}

/** Minimum number of rounds. Fewer give no usable confidence interval. */
const MIN_ROUNDS = 4

export interface MeasuredInterference extends InterferenceReport {
  readonly rounds: number
  readonly blockMs: number
  readonly executor: string
  /** Whether the kernel divides CPU time between sessions first (sched_autogroup). */
  readonly autogroup: boolean
}

/**
 * Measures how much an agent slows down the user's foreground programs.
 * @param onRound called after each round with the number of completed rounds
 */
export async function measureInterference(
  launcher: FleetLauncher,
  { rounds, block, within, executor }: InterferencePlan,
  signal: AbortSignal,
  onRound: (round: number) => void,
): Promise<MeasuredInterference> {
  const end = performance.now() + within
  const testbed = await InterferenceTestbed.open(launcher, executor, signal)
  try {
    const measured: MeasurementRound[] = []
    let longest = 0
    while (measured.length < rounds && (measured.length < MIN_ROUNDS || performance.now() + longest < end)) {
      const begun = performance.now()
      const blocks: Partial<Record<InterferenceCondition, ConditionSample>> = {}
      // A new random order in each round spreads drift and carry-over effects over all conditions.
      for (const condition of shuffled(INTERFERENCE_CONDITIONS, systemRandom))
        blocks[condition] = await testbed.measure(condition, block, signal)
      measured.push(blocks as MeasurementRound)
      longest = Math.max(longest, performance.now() - begun)
      onRound(measured.length)
    }
    const autogroup = hasAutogroup()
    return {
      ...judgeInterference(measured, autogroup, systemRandom),
      rounds: measured.length,
      blockMs: block,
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
