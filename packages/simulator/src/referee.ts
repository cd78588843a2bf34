import type { CoordinatorEffect, CoordinatorEvent } from '@askee/compute/machines'
import type { Milliseconds } from '@askee/core'
import { TASK_FUEL } from './simulated-worker.ts'
import { correctResultDigest, taskDuration } from './task-results.ts'
import type { NodeEnvironment } from './world.ts'

/**
 * Simulates the referee computing a task, at a volunteer's speed. Every dispute is assumed to cost the referee a whole task,
 * because a liar can refuse to narrow it down to one step.
 * @returns how long the run takes, and the event that ends it
 */
export function simulateRefereeRun(
  { longTasks, random }: NodeEnvironment,
  { task, timeLimit = Number.POSITIVE_INFINITY }: CoordinatorEffect & { type: 'referee' },
): { takes: Milliseconds; event: Omit<CoordinatorEvent & { type: 'refereed' }, 'now'> } {
  const needed = longTasks?.cpuTime ?? taskDuration(null, random)
  const takes = Math.min(needed, timeLimit)
  const vote = { output: correctResultDigest(task), trap: null, fuel: `${TASK_FUEL}` }
  const reference = needed > timeLimit ? null : ({ vote, engine: 'v8' } as const)
  return { takes, event: { type: 'refereed', task, reference, cpuTime: takes } }
}
