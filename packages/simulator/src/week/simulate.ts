import { type CoordinatorConfig, DEFAULT_REFEREE_SHARE, MAX_CAMPAIGN_DURATION } from '@askee/compute/machines'
import { AskeeError, type CampaignId, type Milliseconds, type NodeId } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { REQUESTER_DEFAULTS } from '../campaign.ts'
import { SeededRandom } from '../random.ts'
import { START_TIME } from '../world.ts'
import { createMachine, type Machine, STEP, WEEK } from './population.ts'
import { WeekRequester } from './requester.ts'
import { type WeekEnvironment, WeekVolunteer } from './volunteer.ts'

const [SHORTEST_TASK, LONGEST_TASK] = [HOUR, 8 * HOUR]
/** Two replicas, and an audit for one task in twenty. */
const REPLICAS_PER_TASK = 2.05
/** The campaign starts at noon, and the researcher closes the laptop at eight. */
const FIRST_EVENING: Milliseconds = 8 * HOUR

export interface WeekInit {
  readonly volunteers: number
  readonly seed: number
  /** How long the requester sleeps each day. */
  readonly night: Milliseconds
  /** Runs without buffers, rebalancing and stored results, and with half a CPU for each 2 GiB, as release 5ffb351b did. */
  readonly isBaseline?: boolean
}

export interface WeekReport {
  readonly tasks: number
  /** CPU time of the needed replicas, in percent of what the volunteers' rules allowed until the campaign ended. */
  readonly yieldPercent: number
  readonly duration: Milliseconds
  /** The time from 90 % of the results to the end. */
  readonly tail: Milliseconds
}

/**
 * Runs one campaign with the defaults of `askee run` on honest volunteers of mixed speed, memory and habits. It has as many
 * tasks as their slots could compute in a week.
 * @throws AskeeError `simulate/violated` if a task gets no result
 * @internal
 */
export function simulateWeek({ volunteers: size, seed, night, isBaseline = false }: WeekInit): WeekReport {
  const random = new SeededRandom(seed)
  const machines = Array.from({ length: size }, () => createMachine(random.below(2 ** 32), isBaseline))
  const tasks = countTasksOfWeek(machines)
  const taskTimes = Array.from(
    { length: tasks },
    () => SHORTEST_TASK + random.unit() * (LONGEST_TASK - SHORTEST_TASK),
  )
  const world: WeekEnvironment = {
    now: START_TIME,
    config: createConfig(tasks, random),
    isBaseline,
    taskTimes,
  }
  const volunteers = machines.map((machine, i) => new WeekVolunteer(world, `n${i}` as NodeId, machine))
  const requester = new WeekRequester(world, volunteers, random)
  const { state } = requester
  const isAwake = (time: Milliseconds): boolean =>
    time < FIRST_EVENING || (time - FIRST_EVENING) % DAY >= night
  let [allowed, tail] = [0, 0]
  for (let time = 0; ; time += STEP) {
    world.now = START_TIME + time
    for (const volunteer of volunteers) volunteer.update(volunteer.machine.stateAt(time), isAwake(time))
    if (isAwake(time) && !isAwake(time - STEP) && !isBaseline) requester.feed({ type: 'slept', span: night })
    if (isAwake(time)) requester.step()
    if (state.phase !== 'running') break
    if (state.open <= tasks / 10) tail += STEP
    for (const volunteer of volunteers) {
      if (volunteer.state !== 'idle') continue
      volunteer.compute()
      allowed += volunteer.machine.allowedCpus * STEP
    }
  }
  const failed = state.tasks.find((task) => task.status === 'undecidable')
  if (failed)
    throw new AskeeError('simulate/violated', `seed ${seed}, task ${failed.index}: ${failed.outcome.reason}`)
  return {
    tasks,
    yieldPercent: (100 * requester.neededTime()) / allowed,
    duration: world.now - START_TIME,
    tail,
  }
}

function countTasksOfWeek(machines: readonly Machine[]): number {
  let capacity = 0
  for (const { slots, cpuShare, speed, stateAt } of machines) {
    for (let time = 0; time < WEEK; time += STEP)
      if (stateAt(time) === 'idle') capacity += slots * cpuShare * speed * STEP
  }
  return Math.ceil(capacity / REPLICAS_PER_TASK / ((SHORTEST_TASK + LONGEST_TASK) / 2))
}

function createConfig(count: number, random: SeededRandom): CoordinatorConfig {
  return {
    campaign: 'week' as CampaignId,
    f: 1,
    assurance: 'audited',
    count,
    deadline: START_TIME + MAX_CAMPAIGN_DURATION,
    stallTimeout: WEEK,
    base: { deadline: START_TIME + 2 * DAY, hasLessMemory: false },
    minReputation: 0,
    wallTime: 3 * LONGEST_TASK,
    referee: { secret: random.hex(), share: DEFAULT_REFEREE_SHARE },
    policy: REQUESTER_DEFAULTS.policy,
  }
}
