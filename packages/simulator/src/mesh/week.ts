import { AskeeError, type Milliseconds } from '@askee/core'
import { DAY, HOUR } from '@askee/core/units'
import { CHECKPOINT_EFFICIENCY } from '../shared/long-tasks.ts'
import { createMachine, type Machine, type MachineState, STEP, TASK_MEMORY, WEEK } from './population.ts'
import { ProjectChecks } from './project-checks.ts'
import { type Job, type JobEnd, SimulatedRequester } from './requester.ts'
import { guarded } from './scenario.ts'
import { SimulatedVolunteer } from './volunteer.ts'
import { World } from './world.ts'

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
  /** Runs without buffers, and with half a CPU for each 2 GiB, as release 5ffb351b did. */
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
 * @throws AskeeError `simulate/violated` if an invariant is violated
 * @internal
 */
export async function simulateWeek({
  volunteers: size,
  seed,
  night,
  isBaseline = false,
}: WeekInit): Promise<WeekReport> {
  const world = new World({ seed, tick: STEP })
  const { random } = world
  const requester = new SimulatedRequester(world)
  const machines = new Map(
    Array.from({ length: size }, (_, index) => [
      `v${index}`,
      createMachine(random.below(2 ** 32), isBaseline),
    ]),
  )
  const owners = [...machines].map(([name, machine]) => new Owner(requester, name, machine, isBaseline))
  const checks = new ProjectChecks(requester, [])
  const tasks = Array.from({ length: countTasksOfWeek([...machines.values()]) }, (_, id) => {
    const cpuTime = SHORTEST_TASK + random.below(LONGEST_TASK - SHORTEST_TASK)
    return { id, cpuTime, memoryBytes: TASK_MEMORY, crashes: false }
  })
  requester.switchOn()
  const job = requester.submit({ tasks, timeLimit: 3 * LONGEST_TASK, f: 1, assurance: 'audited' })
  let [allowed, accepted, tailStart] = [0, 0, 0]
  requester.events.add(({ type }) => {
    if (type === 'accepted' && ++accepted <= 0.9 * tasks.length) tailStart = world.elapsed
  })
  await guarded(world, async () => {
    for (let time = 0; job.end === undefined && world.violation === undefined; time += STEP) {
      if (night > 0 && time % DAY === FIRST_EVENING) world.time.after(night, requester.sleep())
      const cpus = owners.reduce((sum, owner) => sum + owner.update(time), 0)
      await world.advance(STEP, () => job.end !== undefined)
      allowed += cpus * (world.elapsed - time)
      checks.poll()
    }
  })
  for (const machine of [requester, ...owners.map(({ volunteer }) => volunteer)]) machine.dispose()
  if (world.violation) throw new AskeeError('simulate/violated', `seed ${seed}: ${world.violation.message}`)
  return {
    tasks: tasks.length,
    yieldPercent: (100 * neededTime(requester, job, machines)) / allowed,
    duration: world.elapsed,
    tail: world.elapsed - tailStart,
  }
}

/** Switches a volunteer's machine on and off, and pauses it while it is in use. */
class Owner {
  readonly volunteer: SimulatedVolunteer
  readonly #machine: Machine
  #state: MachineState = 'off'
  #endState: () => void

  constructor(requester: SimulatedRequester, name: string, machine: Machine, isBaseline: boolean) {
    const { slots, speed, cpuShare } = machine
    // A tab's options give a worker no buffer.
    const init = {
      slots,
      speed: speed * CHECKPOINT_EFFICIENCY,
      cpuPercent: 100 * cpuShare,
      isTab: isBaseline,
    }
    this.volunteer = new SimulatedVolunteer(requester, name, init)
    this.#machine = machine
    this.#endState = () => this.volunteer.switchOn()
  }

  /** Applies the machine's state at `time`, and returns the number of CPUs that its rules allow. */
  update(time: Milliseconds): number {
    const state = this.#machine.stateAt(time)
    if (state !== this.#state) {
      const endPrevious = this.#endState
      if (state === 'idle') this.#endState = () => {}
      else this.#endState = state === 'off' ? this.volunteer.shutDown() : this.volunteer.pause('nothing')
      endPrevious()
    }
    this.#state = state
    return state === 'idle' ? this.#machine.allowedCpus : 0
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

/** The CPU time of each task's first two replicas, and that of an average replica for each audit by a volunteer. */
function neededTime(
  { accounts }: SimulatedRequester,
  job: Job,
  machines: ReadonlyMap<string, Machine>,
): Milliseconds {
  const times = job.tasks.flatMap(({ id, cpuTime }) =>
    accounts
      .of(id)
      .finishedBy.slice(0, 2)
      .map((name) => cpuTime / (machines.get(name) as Machine).speed),
  )
  const { audited = 0, refereed = 0 } = (job.end as JobEnd).report.confidence ?? {}
  return times.reduce((sum, time) => sum + time, 0) * (1 + Math.max(0, audited - refereed) / times.length)
}
