import type { Milliseconds, NodeId } from '@askee/core'
import { HOUR, MINUTE } from '@askee/core/units'
import type { CampaignEvent } from '@askee/requester'
import type { SimulatedTask } from './program.ts'
import type { Job, JobEnd, SimulatedRequester } from './requester.ts'
import type { SimulatedVolunteer } from './volunteer.ts'
import { WaitChecks } from './wait-checks.ts'

/** The time in which a requester must react, besides some ticks. It covers a node's longest backoff, and a replica's becoming late. */
const REACTION_TIME: Milliseconds = 2 * MINUTE
const REACTION_TICKS = 30
/** How long a task may wait without a reason. */
const UNEXPLAINED_TICKS = 10
/** A requester waits this long at most for a node without a buffer. */
const MAX_ABSENCE_WAIT: Milliseconds = 10 * MINUTE
/** After its own sleep, restart or clock jump, a requester waits this long for the nodes that lose their connection. */
const RECONNECT_TICKS = 62
const MIN_AUDIT_RATE = 0.05
const OWN_AUDIT_INTERVAL = 12
const BUFFER_TIME: Milliseconds = 16 * HOUR

/** Whether a task can have a result, on a machine of at least half the median speed. */
export function isComputable({ crashes, cpuTime }: SimulatedTask, { timeLimit }: Job): boolean {
  return !crashes && 2 * cpuTime <= timeLimit
}

/** The invariants of a requester and its volunteers together. */
export class ProjectChecks {
  readonly #requester: SimulatedRequester
  readonly #volunteers: readonly SimulatedVolunteer[]
  readonly #own: readonly string[]
  readonly #waits: WaitChecks
  readonly #assigned = new Set<number>()
  /** The tasks that were accepted in the agent's earlier runs, and in its current one. */
  readonly #accepted = new Set<number>()
  /** The tasks of machines that can never return, with the new tasks that honest nodes got since they were due elsewhere. */
  readonly #abandoned = new Map<number, { readonly due: Milliseconds; readonly overtaking: Set<number> }>()
  readonly #idleSince = new Map<SimulatedVolunteer, Milliseconds>()
  readonly #checkedJobs = new Set<Job>()
  #checkedAgent: unknown
  #stalledAt: Milliseconds = Number.NEGATIVE_INFINITY

  /** @param own the names of the researcher's own machines */
  constructor(
    requester: SimulatedRequester,
    volunteers: readonly SimulatedVolunteer[],
    own: readonly string[] = [],
  ) {
    this.#own = own
    this.#requester = requester
    this.#volunteers = volunteers
    this.#waits = new WaitChecks(requester, UNEXPLAINED_TICKS * requester.world.tick)
    requester.events.add((event, task) => this.#onEvent(event, task))
  }

  /** Called before a machine leaves that has said that it would not return. */
  onAbandoned({ agent }: SimulatedVolunteer): void {
    const { elapsed, tick } = this.#requester.world
    const { changedAt } = this.#requester.faults
    if (elapsed - Math.max(this.#stalledAt, changedAt || Number.NEGATIVE_INFINITY) < RECONNECT_TICKS * tick)
      return
    // Behind full buffers, a task also waits if the requester has given up on its machine.
    const work = this.#requester.jobs
      .flatMap(({ tasks }) => tasks)
      .reduce((sum, { cpuTime }) => sum + cpuTime, 0)
    if (work > BUFFER_TIME) return
    for (const { task } of agent?.sandbox.runs ?? []) {
      if (this.#requester.jobs.every(({ f }) => f === 0) && this.#holders(task.id) === 1)
        this.#abandoned.set(task.id, {
          due: elapsed + Math.min(MAX_ABSENCE_WAIT, task.cpuTime) + 2 * tick,
          overtaking: new Set(),
        })
    }
  }

  poll(): void {
    const requester = this.#requester
    for (const job of requester.jobs) {
      if (job.end === undefined || this.#checkedJobs.has(job)) continue
      this.#checkedJobs.add(job)
      this.#checkEnd(job, job.end)
      this.#checkAudits(job, job.end)
    }
    for (const volunteer of this.#volunteers)
      volunteer.checks?.poll(requester.projects.every((one) => one.isHealthyFor(0)))
    if (requester.agent?.process.isResponsive === false) this.#stalledAt = requester.world.elapsed
    if (!requester.isHealthyFor(0)) this.#abandoned.clear()
    else if (requester.agent !== this.#checkedAgent) this.#checkRestart()
    this.#checkIdleVolunteers()
    this.#waits.poll()
  }

  #holders(task: number): number {
    return this.#requester.coalition.holders.get(task)?.size ?? 0
  }

  get #reactionTime(): Milliseconds {
    return REACTION_TIME + REACTION_TICKS * this.#requester.world.tick
  }

  #onEvent(event: CampaignEvent, task: SimulatedTask | undefined): void {
    if (event.type === 'accused') this.#checkAccusation(event.accusation.node, event.campaign)
    if (task === undefined) return
    if (event.type === 'assigned') this.#onAssigned(task.id, event.node)
    if (event.type === 'accepted') this.#accepted.add(task.id)
    if (event.type !== 'lease-lost') this.#abandoned.delete(task.id)
    if (event.type === 'accepted') this.#checkAbandonedTasks(task.id)
  }

  #onAssigned(task: number, node: NodeId): void {
    this.#checkSuccessor(node)
    if (this.#assigned.has(task)) return
    this.#assigned.add(task)
    const { volunteers, world } = this.#requester
    if (volunteers.get(node)?.cheater !== undefined) return
    for (const { due, overtaking } of this.#abandoned.values()) if (world.elapsed >= due) overtaking.add(task)
  }

  /** Without a referee, more than f colluders outvote an honest node. */
  #checkAccusation(node: NodeId, campaign: string): void {
    const { volunteers, jobs, world } = this.#requester
    const volunteer = volunteers.get(node)
    const job = jobs.find((one) => one.campaign === campaign)
    if (volunteer?.cheater === undefined && !(job?.referee === false && this.#countLiars() > job.f))
      world.violated(`the honest ${volunteer?.name} is accused`)
  }

  /** The name under which the project must count a machine's votes, if it can connect the machine's identities. */
  #voterOf(machine: string): string | undefined {
    const knownBy = this.#volunteers.find(({ name }) => name === machine)?.init.knownBy
    return knownBy === 'site' ? knownBy : knownBy && machine
  }

  /** A machine whose standing moves must not shed an accusation. */
  #checkSuccessor(node: NodeId): void {
    const { volunteers, accused, world } = this.#requester
    const machine = volunteers.get(node)
    if (machine?.cheater === undefined || this.#voterOf(machine.name) !== machine.name) return
    if (accused.values().some((other) => other !== node && volunteers.get(other) === machine))
      world.violated(`${machine.name} gets a task, although its earlier identity was accused`)
  }

  /** The number of voters that have lied. */
  #countLiars(): number {
    const liars = [...this.#requester.volunteers].filter(([id, { cheater }]) => cheater?.liars.has(id))
    return new Set(liars.map(([id, { name }]) => this.#voterOf(name) ?? id)).size
  }

  /** Only a lie can take back an accepted result. */
  #checkRestart(): void {
    const { agent, jobs, world } = this.#requester
    this.#checkedAgent = agent
    if (agent === undefined || this.#countLiars() > 0) return
    for (const { campaign, tasks, end } of jobs) {
      if (campaign === undefined || end !== undefined) continue
      for (const [index, { id }] of tasks.entries()) {
        if (this.#accepted.has(id) && agent.service.task(campaign, index).result === null)
          world.violated(`the result of task ${id} is lost after a restart`)
      }
    }
  }

  #checkEnd(job: Job, { report, wrong }: JobEnd): void {
    const { world } = this.#requester
    const liars = this.#countLiars()
    const isOwnFaulty = this.#volunteers.some(({ name, cheater }) => cheater && this.#own.includes(name))
    // Only a sample of an own machine's results is checked.
    if (wrong > 0 && isOwnFaulty && report.accused.length > 0)
      world.violated(`${wrong} results stay wrong, although the faulty computer was caught`)
    if (wrong > 0 && !isOwnFaulty && liars <= (job.assurance === 'adaptive' ? 0 : job.f))
      world.violated(`${liars} liars were enough for a wrong result`)
    for (const { index, state, reason } of report.tasks) {
      const task = job.tasks[index] as SimulatedTask
      if (state === 'accepted') this.#checkVotes(job, task)
      if (state === 'accepted' || !isComputable(task, job) || report.state === 'cancelled') continue
      // More than f liars can use up the referee's budget, and then leave a task without a clear majority.
      if (liars <= job.f || !/agree|votes/.test(reason ?? ''))
        world.violated(`task ${task.id} can be computed, but ended without a result: ${reason}`)
    }
  }

  /** A result needs f+1 computations, unless the referee, an own machine or a trusted one has computed it. */
  #checkVotes({ f, assurance }: Job, { id }: SimulatedTask): void {
    const { accounts, world } = this.#requester
    const { finishedBy, isRefereed } = accounts.of(id)
    const votes = new Set(finishedBy.map((name, index) => this.#voterOf(name) ?? index)).size
    if (isRefereed || assurance === 'adaptive' || votes > f) return
    if (assurance === 'strict' || !finishedBy.some((name) => this.#own.includes(name)))
      world.violated(`task ${id} has a result after ${votes} independent computations`)
  }

  /** A campaign that has finished has had its audits, unless it is so small that chance may have spared it. */
  #checkAudits(job: Job, { report, accepted }: JobEnd): void {
    if (report.state !== 'finished' || job.assurance !== 'audited' || !report.confidence) return
    const rate = Math.max(MIN_AUDIT_RATE, (job.refereeBudget ?? 0) / 200)
    const { audited, own = 0 } = report.confidence
    if (
      audited === 0 &&
      (own >= Math.max(OWN_AUDIT_INTERVAL, job.tasks.length) || (1 - rate) ** (accepted - own) < 1e-6)
    )
      this.#requester.world.violated(`none of ${accepted} results was audited`)
  }

  #checkIdleVolunteers(): void {
    const requester = this.#requester
    const { elapsed } = requester.world
    const submitted = requester.jobs.filter(
      ({ campaign, end }) => campaign !== undefined && end === undefined,
    )
    const honest = this.#volunteers.filter((one) => one.cheater === undefined && one.isHealthyFor(0)).length
    // If a task needs every volunteer that is left, one gains nothing by running ahead of the others.
    const isWaiting = submitted.some(
      ({ tasks, f }) =>
        (f === 0 || honest > f + 1) && !this.#assigned.has((tasks.at(-1) as SimulatedTask).id),
    )
    for (const volunteer of this.#volunteers) {
      const isReady = volunteer.checks !== undefined && volunteer.isHealthyFor(0) && requester.isHealthyFor(0)
      if (
        !isWaiting ||
        !isReady ||
        volunteer.agent?.sandbox.runs.size !== 0 ||
        volunteer.hasComputedSincePoll() ||
        volunteer.agent.service.transfers().length > 0
      ) {
        this.#idleSince.delete(volunteer)
        continue
      }
      const since = this.#idleSince.get(volunteer) ?? elapsed
      this.#idleSince.set(volunteer, since)
      if (elapsed - since > this.#reactionTime)
        requester.world.violated(`${volunteer.name} is idle although a task has never been assigned`)
    }
  }

  /** A task must not wait for a machine that cannot return, while a new task is assigned and finished. Older ones may go first. */
  #checkAbandonedTasks(accepted: number): void {
    for (const [task, { overtaking }] of this.#abandoned)
      if (overtaking.has(accepted)) this.#requester.world.violated(`task ${task} waits for a closed tab`)
  }
}
