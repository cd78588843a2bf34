import { createHash } from 'node:crypto'
import { AskeeError, type Milliseconds } from '@askee/core'
import { DAY, HOUR, MIB, MINUTE, SECOND } from '@askee/core/units'
import { connectionLimitOf } from '../shared/connections.ts'
import { simulateGossipDuration } from '../shared/gossip.ts'
import { SimulationCounters } from '../shared/invariant-checker.ts'
import { CHECKPOINT_EFFICIENCY, DonatedTimeTracker, INVITATION_CPU_SHARE } from '../shared/long-tasks.ts'
import { SimulatedNetwork as RegionalNetwork } from '../shared/network.ts'
import { divideIntoProjects, KILLED_ONE_IN, type MeshInit, tasksPerVolunteer } from '../shared/projects.ts'
import { SeededRandom } from '../shared/random.ts'
import { buildMeshReport, type MeshProgress, type MeshReport, type ProjectSummary } from '../shared/report.ts'
import { MEDIAN_TASK_DURATION, TASK_SPREAD, taskTimeLimit } from '../shared/task-results.ts'
import type { Cheat } from './cheating.ts'
import { followHabits, repeatFault } from './habits.ts'
import { ProjectChecks } from './project-checks.ts'
import { type Job, type JobEnd, SimulatedRequester } from './requester.ts'
import { guarded } from './scenario.ts'
import { SimulatedVolunteer } from './volunteer.ts'
import { World } from './world.ts'

/** Once the faults have stopped, a campaign must decide some task within this time in which f+1 honest volunteers are ready. */
const MAX_STALL: Milliseconds = HOUR
const KILL_EVERY: Milliseconds = 15 * MINUTE
const SPEED_SPREAD = 0.3

export interface RealMeshInit extends Omit<MeshInit, 'faults' | 'hasBuffers'> {
  /** The kinds that the faulty volunteers get in turn. */
  readonly faults: readonly Cheat[]
}

/**
 * Runs the product's requesters and workers with faults for `span`, then without faults until every started campaign is decided.
 * Projects share nothing, so they run one after another.
 * @throws AskeeError `simulate/violated` with the seed, time and last events if an invariant is violated
 */
export async function simulateRealMesh(
  init: RealMeshInit,
  onProgress?: (progress: MeshProgress) => void,
): Promise<MeshReport> {
  const random = new SeededRandom(init.seed)
  const projects = divideIntoProjects(init, random)
  const totals = { counters: new SimulationCounters(), donated: new DonatedTimeTracker(), events: 0 }
  const summaries: ProjectSummary[] = []
  const hash = createHash('sha256')
  const regional = new RegionalNetwork(random, init.span)
  const regions: number[] = []
  for (const [index, faults] of projects.entries()) {
    const project = new Project(init, random.below(2 ** 32), faults, index % KILLED_ONE_IN === 0)
    const { world } = project
    await project.run(() => {
      const now = (index * init.span + Math.min(world.elapsed, init.span)) / projects.length
      const isLast = index === projects.length - 1
      const events = totals.events + world.counts.events
      const accepted = totals.counters.accepted + project.decisions
      onProgress?.({ now: isLast ? Math.max(now, world.elapsed) : now, events, accepted })
    })
    if (world.violation !== undefined) {
      const { message, events } = world.violation
      throw new AskeeError(
        'simulate/violated',
        [message, `seed ${init.seed}, project ${index}`, ...events].join('\n'),
      )
    }
    summaries.push(project.summarize(totals.counters, totals.donated))
    regions.push(...project.regionsOnline)
    totals.events += world.counts.events
    hash.update(world.digest())
  }
  // Volunteers are not connected to each other here, so gossip between them is a model.
  for (let now = MINUTE; now <= init.span && regions.length > 0; now += MINUTE)
    totals.counters.spread.push(simulateGossipDuration(Uint8Array.from(regions), regional, random, now))
  const log = { count: totals.events, digest: hash.digest('hex') }
  return buildMeshReport(init, { ...totals, log, projects: summaries })
}

/** One requester, which always has a next campaign, and its volunteers. */
class Project {
  readonly world: World
  /** The number of tasks that have been decided. */
  decisions = 0
  /** The region of each volunteer that was online when the faults stopped. */
  regionsOnline: number[] = []
  readonly #init: RealMeshInit
  readonly #requester: SimulatedRequester
  readonly #volunteers: readonly SimulatedVolunteer[]
  readonly #regions: readonly number[]
  readonly #checks: ProjectChecks
  #nextTask = 0

  constructor(init: RealMeshInit, seed: number, faults: readonly (Cheat | null)[], isKilled: boolean) {
    const { longTasks, span } = init
    const world = new World({
      seed,
      tick: longTasks ? Math.max(MINUTE, longTasks.cpuTime / 48) : 20 * SECOND,
    })
    const { random } = world
    const requester = new SimulatedRequester(world, connectionLimitOf(init.maxConnections))
    this.world = world
    this.#init = init
    this.#requester = requester
    this.#volunteers = faults.map((fault, index) => {
      const long = longTasks && {
        speed: CHECKPOINT_EFFICIENCY * random.logNormal(1, SPEED_SPREAD),
        cpuPercent: 100 * INVITATION_CPU_SHARE,
        hasCheckpoints: longTasks.checkpoints === 'on',
      }
      return new SimulatedVolunteer(requester, `v${index}`, {
        slots: 1,
        cheats: fault ? [fault] : [],
        ...long,
      })
    })
    this.#checks = new ProjectChecks(requester, [])
    const massRevocationAt = span * (0.4 + 0.2 * random.unit())
    this.#regions = this.#volunteers.map((volunteer, index) =>
      followHabits(world, volunteer, { index, faultsEnd: span, massRevocationAt }),
    )
    requester.events.add(({ type }) => {
      if (type === 'accepted' || type === 'undecidable') this.decisions++
    })
    requester.switchOn()
    if (isKilled) repeatFault(world, span, KILL_EVERY, () => [requester.kill(), random.wait(10 * SECOND)])
  }

  async run(onMinute: () => void): Promise<void> {
    const { world } = this
    const { span, f, longTasks } = this.#init
    let job = this.#submit()
    let stall = { decisions: 0, time: 0 }
    await guarded(world, async () => {
      while (world.violation === undefined && (job.end === undefined || world.elapsed < span)) {
        if (job.end !== undefined) job = this.#submit()
        const step = Math.max(MINUTE, world.tick)
        await world.advance(step, () => job.end !== undefined)
        this.#checks.poll()
        onMinute()
        const ready = this.#volunteers.filter((volunteer) => volunteer.isHealthyFor(0))
        if (world.elapsed <= span + step)
          this.regionsOnline = this.#regions.filter((_, i) => this.#volunteers[i]?.isHealthyFor(0))
        if (this.decisions !== stall.decisions || world.elapsed < span)
          stall = { decisions: this.decisions, time: 0 }
        if (ready.filter(({ cheater }) => !cheater).length > f) stall.time += step
        if (stall.time > (longTasks ? 30 * DAY : MAX_STALL))
          world.violated('faults have stopped, but there is no progress')
      }
    })
    for (const machine of [this.#requester, ...this.#volunteers]) machine.dispose()
  }

  /** Adds this project's figures to the totals. */
  summarize(counters: SimulationCounters, donated: DonatedTimeTracker): ProjectSummary {
    const { jobs, accounts, accused, volunteers, network, revocations } = this.#requester
    for (const { tasks, submittedAt, end } of jobs) {
      const { at, report, accepted, wrong } = end as JobEnd
      const work = tasks.map(({ id }) => accounts.of(id))
      const begun = work.reduce((sum, account) => sum + account.begun, 0)
      const done = work.reduce((sum, account) => sum + account.finishedBy.length, 0)
      const campaign = { tasks: tasks.length, accepted, wrong, begun, done, confidence: report.confidence }
      counters.addCampaign(campaign, at - submittedAt, at >= 0.75 * this.#init.span)
      for (const [index, { stretches }] of work.entries())
        for (const stretch of this.#init.longTasks ? stretches : []) {
          donated.computed(report.id, index, { ...stretch, cpuTime: stretch.cpuTime * CHECKPOINT_EFFICIENCY })
          donated.checkpointed(stretch.cpuTime * (1 - CHECKPOINT_EFFICIENCY))
        }
    }
    counters.messages += this.world.counts.messages
    counters.bytes += this.world.counts.bytes
    counters.revocations += revocations.count
    counters.revocationDelays.push(...revocations.delays)
    const liars = [...volunteers].flatMap(([id, { cheater }]) => (cheater?.liars.has(id) ? [id] : []))
    return {
      volunteers: this.#volunteers.length,
      connections: {
        limit: connectionLimitOf(this.#init.maxConnections),
        peak: network.peakConnections,
        refused: network.refused.size,
      },
      liars: liars.length,
      liarsFound: liars.filter((id) => accused.has(id)).length,
      accused: accused.size,
      honestAccused: [...accused].filter((id) => !volunteers.get(id)?.cheater).length,
    }
  }

  #submit(): Job {
    const { f, assurance, referee, refereeBudget, longTasks } = this.#init
    const tasks = Array.from({ length: tasksPerVolunteer(this.#init) * this.#volunteers.length }, () => ({
      id: this.#nextTask++,
      cpuTime:
        longTasks?.cpuTime ??
        Math.min(2 * MEDIAN_TASK_DURATION, this.world.random.logNormal(MEDIAN_TASK_DURATION, TASK_SPREAD)),
      memoryBytes: 64 * MIB,
      crashes: false,
    }))
    const options = {
      ...(referee !== undefined && { referee }),
      ...(refereeBudget !== undefined && { refereeBudget }),
    }
    return this.#requester.submit({ tasks, timeLimit: taskTimeLimit(longTasks), f, assurance, ...options })
  }
}
