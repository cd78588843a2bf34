import {
  type CoordinatorEffect,
  type CoordinatorEvent,
  type CoordinatorState,
  findQueueChange,
  initialCoordinatorState,
  reportLeasesToRouter,
  stepCoordinator,
} from '@askee/compute/machines'
import { getOrInsert, type LeaseId, type Milliseconds, type NodeId } from '@askee/core'
import type { CampaignRouter } from '@askee/routing'
import { batchMessages } from '../message-batch.ts'
import type { SeededRandom } from '../random.ts'
import { createRequesterTrust, type RequesterTrust } from '../requester-trust.ts'
import { correctResultDigest, TASK_FUEL } from '../task-results.ts'
import { parseNodeIndex, START_TIME, type Timeless } from '../world.ts'
import { STEP } from './population.ts'
import type { WeekEnvironment, WeekVolunteer } from './volunteer.ts'

/** Timeout checks are the most expensive part of a step. */
const SWEEP_INTERVAL: Milliseconds = 3 * STEP

/** The real coordinator, routing and trust rules. Messages to and from connected volunteers arrive at once. */
export class WeekRequester {
  readonly state: CoordinatorState
  readonly #world: WeekEnvironment
  readonly #volunteers: readonly WeekVolunteer[]
  readonly #random: SeededRandom
  readonly #trust: RequesterTrust
  readonly #routes: CampaignRouter
  readonly #effects: CoordinatorEffect[] = []
  readonly #taskOf = new Map<LeaseId, number>()
  /** The CPU time of each task's credited replicas. */
  readonly #credited = new Map<number, Milliseconds[]>()
  /** The CPU time of the referee's current run so far. */
  #refereed: Milliseconds = 0

  constructor(world: WeekEnvironment, volunteers: readonly WeekVolunteer[], random: SeededRandom) {
    this.#world = world
    this.#volunteers = volunteers
    this.#random = random
    this.state = initialCoordinatorState(world.config)
    this.#trust = createRequesterTrust({
      get now() {
        return world.now - START_TIME
      },
    })
    this.#routes = this.#trust.routes.open('scientific-compute')
  }

  /** The CPU time of the replicas that were needed: those that the policy plans, and the auditor of an audited task. */
  neededTime(): Milliseconds {
    let sum = 0
    for (const [task, times] of this.#credited) {
      const auditors = Number(this.state.tasks[task]?.review.audit === 'volunteer')
      for (const time of times.slice(0, this.state.plan.replicas + auditors)) sum += time
    }
    return sum
  }

  feed(event: Timeless): void {
    const timed = Object.assign(event, { now: this.#world.now }) as CoordinatorEvent
    for (const effect of stepCoordinator(this.state, timed).effects) this.#effects.push(effect)
  }

  /** Does the work of one step in which the requester is awake. */
  step(): void {
    for (const volunteer of this.#volunteers) this.#monitor(volunteer)
    this.#advanceReferee()
    this.#exchange()
    if (this.#world.now % SWEEP_INTERVAL === 0) this.feed({ type: 'sweep' })
    // The second round assigns what the first one recalled.
    for (const rebalances of [!this.#world.isBaseline, false]) {
      const { trusted, familiar } = this.#trust
      this.feed({
        type: 'assign',
        entropy: this.#random.hex(),
        trusted,
        familiar,
        route: this.#routes.next(),
        rebalances,
      })
      this.#exchange()
    }
  }

  /** Handles a volunteer's messages and heartbeat, or its absence. */
  #monitor(volunteer: WeekVolunteer): void {
    const { id: node } = volunteer
    const { leases, nodes } = this.state
    if (!volunteer.isConnected) {
      if (nodes[node]?.present || nodes[node]?.paused)
        this.feed({ type: 'departed', node, reason: 'disconnected' })
      return
    }
    for (const event of volunteer.outbox.splice(0)) this.feed(event)
    const { campaigns, frozen, waiting } = volunteer.heartbeat()
    const back: LeaseId[] = []
    for (const { id, stage, away } of leases.ofNode(node)) {
      if (stage === 'revealed') continue
      if (!volunteer.holds(id)) this.#lose(node, [id], 'forgotten')
      else if (away && !frozen.includes(id)) back.push(id)
      else if (!away && frozen.includes(id)) this.#lose(node, [id], 'frozen')
    }
    if (back.length > 0) this.feed({ type: 'returned', node, leases: back })
    const started = [...campaigns, ...frozen]
    const drop = [...started, ...waiting].filter((id) => !leases.has(id))
    if (drop.length > 0) volunteer.receive({ type: 'drop', leases: drop })
    if (this.#world.isBaseline || started.length + waiting.length === 0) return
    const change = findQueueChange(this.state, node, {
      started,
      waiting,
      isPaused: volunteer.state !== 'idle',
    })
    if (change !== undefined) this.feed(change)
  }

  #lose(node: NodeId, leases: readonly LeaseId[], reason: string): void {
    this.feed({ type: 'lost', losses: leases.map((lease) => ({ lease, node, reason })) })
  }

  #advanceReferee(): void {
    const { running } = this.state.referee
    if (running === undefined) return
    const { task, timeLimit } = running
    const cpuTime = timeLimit ?? (this.#world.taskTimes[task] as Milliseconds)
    this.#refereed += STEP
    if (this.#refereed < cpuTime) return
    const vote = { output: correctResultDigest(task), trap: null, fuel: `${TASK_FUEL}` }
    this.feed({ type: 'refereed', task, cpuTime, reference: timeLimit ? null : { vote, engine: 'v8' } })
  }

  /** Runs the effects and handles the responses, until there are no more. */
  #exchange(): void {
    while (this.#effects.length > 0) {
      const effects = this.#effects.splice(0)
      reportLeasesToRouter(this.#routes, effects, this.#world.now)
      for (const effect of effects) this.#observe(effect)
      for (const [node, message] of [...batchMessages(this.state, effects)]) {
        const volunteer = this.#volunteerOf(node)
        if (message.type === 'settle')
          this.feed({ type: 'settled', leases: message.settlements.map(({ lease }) => lease) })
        if (volunteer.isConnected) {
          volunteer.receive(message)
          for (const event of volunteer.outbox.splice(0)) this.feed(event)
        } else if (message.type === 'reveal') this.#lose(node, message.leases, 'mesh/unreachable')
      }
    }
  }

  #observe(effect: CoordinatorEffect): void {
    this.#trust.observe(this.state.config.campaign, effect)
    if (effect.type === 'referee') this.#refereed = 0
    else if (effect.type === 'registered') this.#trust.routes.met(effect.node)
    else if (effect.type === 'committed') this.#taskOf.set(effect.lease, effect.task)
    else if (effect.type === 'settle' && effect.outcome === 'accepted') {
      const task = this.#taskOf.get(effect.lease) as number
      getOrInsert(this.#credited, task, () => []).push(this.#volunteerOf(effect.node).cpuTimeOf(task))
    }
  }

  #volunteerOf(node: NodeId): WeekVolunteer {
    return this.#volunteers[parseNodeIndex(node)] as WeekVolunteer
  }
}
