import {
  type CoordinatorConfig,
  computeResultCommitment,
  heartbeatListOf,
  initialWorkerState,
  resolveWorkerInit,
  stepWorker,
  type WorkerEvent,
  type WorkerLease,
  type WorkerState,
} from '@askee/compute/machines'
import {
  digestOf,
  fromHex,
  type LeaseId,
  type Milliseconds,
  type NodeId,
  type Timestamp,
  utf8,
} from '@askee/core'
import { CHECKPOINT_CPU_TIME } from '../long-tasks.ts'
import { correctResultDigest, TASK_FUEL } from '../task-results.ts'
import type { Message, Timeless } from '../world.ts'
import { type Machine, type MachineState, STEP } from './population.ts'

const DEFAULTS = resolveWorkerInit({})
const REQUESTER = 'requester' as NodeId
/** Stands for modules, claims and signed documents, whose contents do not matter among honest nodes. */
const DIGEST = digestOf(utf8('week'))
/** The part of a task's CPU time that is not spent on checkpoints. */
const EFFICIENCY = 1 - CHECKPOINT_CPU_TIME / DEFAULTS.checkpointPeriod

export interface WeekEnvironment {
  now: Timestamp
  readonly config: CoordinatorConfig
  readonly isBaseline: boolean
  /** The CPU time of each task on the median machine. */
  readonly taskTimes: readonly Milliseconds[]
}

/** The real worker state machine on a machine with several slots. Its messages are the coordinator's events. */
export class WeekVolunteer {
  readonly id: NodeId
  readonly machine: Machine
  state: MachineState = 'off'
  isConnected = false
  /** Messages that wait for a connection. */
  readonly outbox: Timeless[] = []
  readonly #world: WeekEnvironment
  #worker: WorkerState
  /** The CPU time in each task's local checkpoint. */
  readonly #saved = new Map<number, Milliseconds>()
  /** For each running lease, the time up to which it has been computed. */
  readonly #running = new Map<LeaseId, Timestamp>()

  constructor(world: WeekEnvironment, id: NodeId, machine: Machine) {
    this.#world = world
    this.id = id
    this.machine = machine
    this.#worker = initialWorkerState({ ...DEFAULTS, slots: machine.slots })
  }

  cpuTimeOf(task: number): Milliseconds {
    return (this.#world.taskTimes[task] as Milliseconds) / this.machine.speed
  }

  /** Applies the machine's state and the requester's presence for the next step. */
  update(state: MachineState, isRequesterOn: boolean): void {
    const [before, wasConnected] = [this.state, this.isConnected]
    this.state = state
    this.isConnected = isRequesterOn && state !== 'off'
    if (state === 'off') return
    if (before === 'off') this.#restart()
    if (state !== before || this.isConnected !== wasConnected) {
      this.#step({ type: 'contact', requester: REQUESTER, isReachable: this.isConnected })
      this.#step({ type: 'admitted', work: state === 'idle' ? 'all' : 'nothing' })
      if (this.isConnected && state === 'idle') this.#offer()
    }
    if (!this.isConnected) return
    for (const id of this.#running.keys()) {
      const saved = this.#saved.get(this.#taskOf(id))
      if (saved !== undefined) this.#report(id, saved)
    }
  }

  /** Computes for one step. A task that ends leaves the rest of the step to the next one. */
  compute(): void {
    const { now } = this.#world
    const rate = this.machine.cpuShare * EFFICIENCY
    this.#step({ type: 'sweep' }, now + DEFAULTS.queueTimeout)
    for (const [lease, since] of this.#running) {
      const task = this.#taskOf(lease)
      const saved = this.#saved.get(task) ?? 0
      const ends = since + (this.cpuTimeOf(task) - saved) / rate
      if (ends > now + STEP) {
        this.#saved.set(task, saved + (now + STEP - since) * rate)
        this.#running.set(lease, now + STEP)
      } else {
        this.#saved.delete(task)
        this.#running.delete(lease)
        this.#step({ type: 'computed', lease, outputBytes: 8, fuel: TASK_FUEL }, ends)
      }
    }
  }

  heartbeat(): Record<ReturnType<typeof heartbeatListOf>, LeaseId[]> {
    const lists: ReturnType<WeekVolunteer['heartbeat']> = { campaigns: [], frozen: [], waiting: [] }
    for (const lease of this.#worker.leases.values())
      lists[heartbeatListOf(this.#worker, lease)].push(lease.id)
    return lists
  }

  holds(lease: LeaseId): boolean {
    return this.#worker.leases.has(lease)
  }

  receive(message: Message): void {
    const { campaign, count, wallTime } = this.#world.config
    const from = REQUESTER
    if (message.type === 'assign') {
      const leases = message.leases.map((lease) => ({ ...lease, inputBytes: 8 }))
      const refusal = this.state === 'idle' ? null : 'consent/suspended'
      const terms = { count, wallTime, module: DIGEST, outputBytes: 64, disk: { room: 1, each: 0 } }
      this.#step({ ...message, ...terms, type: 'assigned', from, requester: from, refusal, leases })
      this.#step({
        type: 'renewable',
        leases: leases.map(({ lease }) => lease),
        isBuffered: !this.#world.isBaseline,
      })
    } else if (message.type === 'reveal') this.#step({ ...message, type: 'reveal-asked', from })
    else if (message.type === 'recall') this.#step({ ...message, type: 'recalled', from })
    else if (message.type === 'drop') this.#step({ ...message, type: 'dropped', from })
    else if (message.type === 'settle')
      this.#step({ type: 'settled', from, campaign, settlements: [...message.settlements] })
  }

  /** In the baseline, only running tasks are on disk. */
  #restart(): void {
    const leases = [...this.#worker.leases.values()].filter(
      ({ id }) => !this.#world.isBaseline || this.#running.has(id),
    )
    this.outbox.length = 0
    this.#running.clear()
    this.#worker = initialWorkerState(this.#worker.config)
    this.#step({ type: 'restored', leases })
  }

  #offer(): void {
    const {
      id: node,
      machine: { slots },
    } = this
    const { config, isBaseline } = this.#world
    this.outbox.push({
      type: 'offered',
      node,
      operator: node,
      consent: node,
      consentExpires: config.deadline,
      reputation: 1,
      slots,
      queue: DEFAULTS.queue * DEFAULTS.share,
      features: isBaseline ? ['long-tasks'] : ['long-tasks', 'work-buffer'],
      replaces: null,
    })
  }

  #report(lease: LeaseId, cpuTime: Milliseconds): void {
    const fuel = `${Math.floor(cpuTime * this.machine.speed)}`
    this.outbox.push({ type: 'advanced', node: this.id, lease, cpuTime, fuel })
  }

  #taskOf(lease: LeaseId): number {
    return (this.#worker.leases.get(lease) as WorkerLease).task
  }

  #step(event: Timeless<WorkerEvent>, now: Timestamp = this.#world.now): void {
    const { id: node, outbox } = this
    for (const effect of stepWorker(this.#worker, { ...event, now }).effects) {
      if (effect.type === 'start') {
        this.#running.set(effect.lease, now)
        this.#step({ type: 'started', lease: effect.lease }, now)
      } else if (effect.type === 'forget' || effect.type === 'suspend') this.#running.delete(effect.lease)
      else if (effect.type === 'answer') outbox.push({ type: 'refused', node, refusals: effect.refused })
      else if (effect.type === 'report')
        outbox.push({ type: 'lost', losses: [{ lease: effect.lease, node, reason: effect.code }] })
      else if (effect.type === 'commit') {
        const { lease } = effect
        const hash = computeResultCommitment(DIGEST, fromHex(DIGEST), node, lease)
        this.#report(lease, this.cpuTimeOf(this.#taskOf(lease)))
        outbox.push({ type: 'committed', node, document: DIGEST, commits: [{ lease, hash }] })
      } else if (effect.type === 'reveal') {
        const reveals = effect.leases.map((lease) => {
          const vote = { output: correctResultDigest(this.#taskOf(lease)), trap: null, fuel: `${TASK_FUEL}` }
          return { lease, vote, claim: DIGEST, nonce: DIGEST }
        })
        outbox.push({ type: 'revealed', node, document: DIGEST, reveals })
      }
    }
  }
}
