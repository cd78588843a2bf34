import { INVITATION_LIMITS } from '@askee/consent/terms'
import type { LeaseId, Milliseconds, TaskId } from '@askee/core'
import { MIB, SECOND } from '@askee/core/units'
import type { ExecutionOutcome } from '@askee/sandbox'
import type { AllowedWorkLevel, Worker, WorkerStatus } from '@askee/worker'
import type { Computer } from './computer.ts'
import type { SimulatedTask } from './program.ts'
import type { SimulatedRun } from './sandbox.ts'
import type { World } from './world.ts'

type AllowedWork = AllowedWorkLevel | 'unconsented'

/** The CPU time that a task may use after a pause, to reach its next checkpoint. */
const SUSPEND_CPU_TIME: Milliseconds = SECOND
/** The worker stores a result within this time and two ticks, so a kill may lose a younger one. */
const STORE_DELAY: Milliseconds = 30 * SECOND
/** How long slots may be idle, or memory overcommitted, before the worker has reacted, in ticks. */
const REACTION_TICKS = 5
const IDLE_SLOT = 'leaves a slot idle although a waiting task fits it'

export interface VolunteerLimits {
  readonly slots: number
  /** The memory of all tasks together. Default: unlimited. */
  readonly memoryBytes?: number
  /** The consent's share of a CPU for each task. Default 100. */
  readonly cpuPercent?: number
}

/** The invariants of one honest volunteer. They rest on what its sandbox does, not on what its worker reports. */
export class VolunteerChecks {
  readonly #world: World
  readonly #machine: Computer<Worker>
  readonly #limits: VolunteerLimits
  readonly #taskOf: (id: TaskId) => SimulatedTask | undefined
  #allowed: AllowedWork = 'unconsented'
  /** The CPU time that has been used since work was forbidden. */
  #forbidden: Milliseconds = 0
  /** When each lease's task finished, in which run of the agent, and whether its result must be on the disk by now. */
  readonly #finished = new Map<
    LeaseId,
    { readonly at: Milliseconds; readonly agent: unknown; isStored?: true }
  >()
  /** Since when each lasting condition has held. */
  readonly #since = new Map<string, Milliseconds>()

  constructor(
    world: World,
    machine: Computer<Worker>,
    limits: VolunteerLimits,
    taskOf: (id: TaskId) => SimulatedTask | undefined,
  ) {
    this.#world = world
    this.#machine = machine
    this.#limits = limits
    this.#taskOf = taskOf
  }

  setAllowedWork(allowed: AllowedWork): void {
    this.#machine.agent?.sandbox.update()
    if (allowed !== this.#allowed) this.#forbidden = 0
    this.#allowed = allowed
  }

  onStart(run: SimulatedRun): void {
    const { slots, cpuPercent = 100 } = this.#limits
    const { limits } = run.request
    const { agent } = this.#machine
    const running = agent?.sandbox.runs.size ?? 0
    if (running > slots) this.#violated(`runs ${running} tasks in ${slots} slots`)
    if ((limits.cpuPercent ?? 100) > cpuPercent)
      this.#violated(`gives a task more than ${cpuPercent} % of a CPU`)
    if ((limits.processBytes ?? Number.POSITIVE_INFINITY) > INVITATION_LIMITS.ramMbMax * MIB)
      this.#violated('gives a task more memory than its consent allows')
    // Successive polls may each fall between two tasks.
    if (this.#since.has(IDLE_SLOT) && !this.#hasIdleSlot()) this.#since.delete(IDLE_SLOT)
    if (this.#finished.size === 0 || run.isReplay) return
    const finished = this.#leasesOf(run).map(({ lease }) => this.#finished.get(lease))
    const isSafe = (one: (typeof finished)[number]): boolean =>
      one !== undefined && (one.agent === agent || one.isStored === true)
    if (finished.length > 0 && finished.every(isSafe))
      this.#violated(`runs task ${run.task.id} again, which it has finished under the same lease`)
  }

  onEnd(run: SimulatedRun, outcome: ExecutionOutcome): void {
    if (outcome.kind !== 'completed' || run.isReplay) return
    const [only, other] = this.#leasesOf(run).filter(({ lease }) => !this.#finished.has(lease))
    if (only && !other)
      this.#finished.set(only.lease, { at: this.#world.elapsed, agent: this.#machine.agent })
  }

  onCompute(run: SimulatedRun, cpuTime: Milliseconds): void {
    if (this.#allowed === 'all' || this.#allowed === 'begun') return
    // A stopping agent thaws its tasks to save them.
    const mayFinishStep = this.#allowed === 'nothing' || this.#machine.agent?.state === 'stopping'
    this.#forbidden += cpuTime
    if (this.#forbidden > (mayFinishStep ? this.#limits.slots * SUSPEND_CPU_TIME : 0))
      this.#violated(
        `computes task ${run.task.id} while its work is ${this.#allowed === 'nothing' ? 'paused' : this.#allowed}`,
      )
  }

  /**
   * Checks the conditions that may hold briefly, but must not last.
   * @param canDownload whether the requester is up. Otherwise a waiting task may lack its data.
   */
  poll(canDownload: boolean): void {
    const { agent } = this.#machine
    const { elapsed, tick } = this.#world
    const storeTime = STORE_DELAY + 2 * tick
    for (const one of this.#machine.isHealthyFor(storeTime) ? this.#finished.values() : [])
      if (one.agent === agent && one.at <= elapsed - storeTime) one.isStored = true
    if (agent === undefined || !this.#machine.isHealthyFor(0)) {
      this.#since.clear()
      return
    }
    this.#mustNotLast('exceeds its memory limit', agent.sandbox.runs.size > 1 && this.#freeMemory() < 0)
    const isDownloading = agent.service.transfers().some(({ direction }) => direction === 'download')
    this.#mustNotLast(IDLE_SLOT, canDownload && !isDownloading && this.#hasIdleSlot())
  }

  #freeMemory(): number {
    const runs = [...(this.#machine.agent?.sandbox.runs ?? [])]
    const { memoryBytes = Number.POSITIVE_INFINITY } = this.#limits
    return runs.reduce((free, { task }) => free - task.memoryBytes, memoryBytes)
  }

  /** Whether a slot is free, and a waiting task fits it. */
  #hasIdleSlot(): boolean {
    const { agent } = this.#machine
    if (agent === undefined || agent.sandbox.runs.size >= this.#limits.slots) return false
    const free = agent.sandbox.runs.size === 0 ? Number.POSITIVE_INFINITY : this.#freeMemory()
    return agent.service
      .status()
      .leases.some(({ state, task }) => state === 'queued' && (this.#taskOf(task)?.memoryBytes ?? 0) <= free)
  }

  #mustNotLast(what: string, holds: boolean): void {
    const { elapsed, tick } = this.#world
    const since = this.#since.get(what) ?? elapsed
    if (holds) this.#since.set(what, since)
    else this.#since.delete(what)
    if (holds && elapsed - since > REACTION_TICKS * tick) this.#violated(what)
  }

  #leasesOf({ task: { id } }: SimulatedRun): WorkerStatus['leases'] {
    const leases = this.#machine.agent?.service.status().leases ?? []
    return leases.filter(({ task }) => this.#taskOf(task)?.id === id)
  }

  #violated(what: string): void {
    this.#world.violated(`${this.#machine.name} ${what}`)
  }
}
