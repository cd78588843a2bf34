import { MAX_CAMPAIGN_DURATION } from '@askee/compute-protocol/manifest'
import type { CampaignId, Milliseconds } from '@askee/core'
import type { AssuranceMode } from '@askee/requester'
import {
  type CoordinatorConfig,
  type CoordinatorEffect,
  type CoordinatorEvent,
  resolveRequesterInit,
} from '@askee/requester/machines'
import { correctResultDigest, TASK_FUEL, taskDuration, taskTimeLimit } from '../shared/task-results.ts'
import { type NodeEnvironment, START_TIME } from '../shared/world.ts'

export const REQUESTER_DEFAULTS = resolveRequesterInit({ journal: '' })
const LONGEST_CAMPAIGN: Milliseconds = 48 * 3_600_000

export interface CampaignSettings {
  readonly f: number
  readonly assurance: AssuranceMode
  /** The referee's share of the computations, from 0 to 1; null without a referee. */
  readonly refereeShare: number | null
  /** Number of tasks per volunteer in each campaign. */
  readonly tasksEach: number
}

export function createCampaignConfig(
  { now, random, longTasks }: NodeEnvironment,
  { f, assurance, refereeShare, tasksEach }: CampaignSettings,
  campaign: CampaignId,
  volunteers: number,
): CoordinatorConfig {
  const start = Math.floor(START_TIME + now)
  return {
    campaign,
    f,
    count: tasksEach * volunteers,
    deadline: start + (longTasks ? MAX_CAMPAIGN_DURATION : LONGEST_CAMPAIGN),
    // As with `askee run`, the limits of long tasks are ceilings.
    minReputation: 0,
    wallTime: taskTimeLimit(longTasks),
    ...(assurance === 'adaptive' && { adaptive: { secret: random.hex(), provisional: 1000 } }),
    assurance,
    ...(refereeShare !== null && { referee: { secret: random.hex(), share: refereeShare } }),
    policy: REQUESTER_DEFAULTS.policy,
  }
}

/**
 * Returns the event that ends the referee's run of a task, at a volunteer's speed. Every dispute is assumed to cost the referee
 * a whole task, because a liar can refuse to narrow it down to one step.
 */
export function simulateRefereeRun(
  { longTasks, random }: NodeEnvironment,
  { task }: CoordinatorEffect & { type: 'referee' },
): Omit<CoordinatorEvent & { type: 'refereed' }, 'now'> & { cpuTime: Milliseconds } {
  const cpuTime = longTasks?.cpuTime ?? taskDuration(null, random)
  const vote = { output: correctResultDigest(task), trap: null, fuel: `${TASK_FUEL}` }
  return { type: 'refereed', task, reference: { vote, engine: 'v8' }, cpuTime }
}
