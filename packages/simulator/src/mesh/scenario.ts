import { errorText, type Milliseconds } from '@askee/core'
import { type AdmissionPlan, MEMBERS_SECRET, SITE_SECRET, SimulatedAdmission } from './admission.ts'
import type { Computer, Service } from './computer.ts'
import { type LineInit, SimulatedLine } from './line.ts'
import { ProjectChecks } from './project-checks.ts'
import { type Job, type JobInit, SimulatedRequester } from './requester.ts'
import { SimulatedVolunteer, type VolunteerInit } from './volunteer.ts'
import { World, type WorldInit } from './world.ts'

/** A run that sends more messages than this for each volunteer and task, and each volunteer and tick, is in a loop. */
const MAX_MESSAGES = { perTask: 400, perTick: 40 }
/** Lasting conditions are checked once in this many ticks. */
const POLL_TICKS = 2
const MAX_POSTPONED_TICKS = 10

export type Fault = {
  /** The index of a volunteer, or `requester`. */
  readonly machine: number | 'requester'
  readonly at: Milliseconds
  /** Infinite for a machine that leaves for good. */
  readonly duration: Milliseconds
  /** Postpones the fault until this long before the machine's next task finishes, if that is soon. Races hide there. */
  readonly beforeTaskEnd?: Milliseconds
} & (
  | { readonly kind: 'kill' | 'shutdown' | 'sleep' | 'stall' | 'partition' | 'full-disk' | 'revoke' }
  | { readonly kind: 'pause' | 'finish' | 'freeze' | 'hold' | 'cancel' | 'replace' }
  | { readonly kind: 'overload'; readonly callbackTime: Milliseconds; readonly share: number }
  | { readonly kind: 'clock-jump'; readonly offset: Milliseconds }
)

/** Everything that determines a run of one project. */
export interface Scenario extends Pick<WorldInit, 'seed' | 'tick'> {
  readonly jobs: readonly (JobInit & { readonly at: Milliseconds })[]
  /** The job of a second project, which the same volunteers work for. Its requester has no faults. */
  readonly secondProject?: JobInit & { readonly at: Milliseconds }
  readonly volunteers: readonly (VolunteerInit & { readonly joinsAt: Milliseconds })[]
  /** The computer that referees. Default: 4 CPUs of speed 1, which is that of the median volunteer. */
  readonly researcher?: { readonly cpus?: number; readonly speed?: number }
  readonly faults: readonly Fault[]
  /** The machines' internet lines. Default: unlimited ones. */
  readonly lines?: { readonly requester: LineInit; readonly volunteers: readonly LineInit[] }
  /** The time by which every job must have ended. */
  readonly deadline: Milliseconds
  /** The most CPU time that the volunteers may use, as a multiple of one computation of each task. Default: unlimited. */
  readonly maxWork?: number
  /** Default: the project is open, and its researcher decides nothing. */
  readonly admission?: AdmissionPlan
}

export type ScenarioOptions = Pick<WorldInit, 'onEvent'>

export interface ScenarioResult {
  readonly world: World
  readonly requester: SimulatedRequester
  readonly jobs: readonly Job[]
}

/**
 * Runs the product's requester and workers through a scenario. A violated invariant ends the run, and is in `world.violation`.
 * @internal
 */
export async function runScenario(
  scenario: Scenario,
  options: ScenarioOptions = {},
): Promise<ScenarioResult> {
  const world = new World({ ...scenario, ...options })
  const { time } = world
  const requester = new SimulatedRequester(world)
  Object.assign(requester.hardware, scenario.researcher)
  const plan = scenario.admission
  const secrets = plan?.mode === 'invited' ? [MEMBERS_SECRET] : []
  const volunteers = scenario.volunteers.map(
    (init, index) =>
      new SimulatedVolunteer(requester, `v${index}`, {
        ...init,
        secrets: init.knownBy === 'site' ? [SITE_SECRET] : secrets,
      }),
  )
  if (scenario.lines) {
    const lines = [scenario.lines.requester, ...scenario.lines.volunteers]
    for (const [index, { link }] of [requester, ...volunteers].entries())
      link.line = new SimulatedLine(lines[index] as LineInit)
  }
  const admission = plan && new SimulatedAdmission(requester, volunteers, plan)
  const machines = [...volunteers, ...(admission?.outsiders.keys() ?? [])]
  const checks = new ProjectChecks(
    requester,
    volunteers,
    plan?.own.map((index) => `v${index}`),
  )
  const second = scenario.secondProject && new SimulatedRequester(world, undefined, undefined, requester)
  const secondChecks = second && new ProjectChecks(second, volunteers)
  for (const project of requester.projects) project.switchOn()
  if (scenario.secondProject) {
    const { at, ...job } = scenario.secondProject
    time.after(at, () => second?.submit(job))
  }
  for (const [index, { joinsAt }] of scenario.volunteers.entries())
    time.after(joinsAt, () => volunteers[index]?.switchOn())
  for (const { at, ...job } of scenario.jobs)
    time.after(at, () => requester.submit({ ...job, ...(plan && { admission: plan.mode }) }))
  for (const fault of scenario.faults) {
    const volunteer = fault.machine === 'requester' ? undefined : volunteers[fault.machine]
    const begin = (): void => {
      const isLasting = !Number.isFinite(fault.duration)
      if (isLasting && volunteer?.init.isTab && volunteer.isHealthyFor(0)) checks.onAbandoned(volunteer)
      const end = inject(fault, volunteer ?? requester)
      if (!isLasting) time.after(fault.duration, end)
    }
    time.after(fault.at, () => {
      const left = Math.min(...[...(volunteer?.agent?.sandbox.runs ?? [])].map((run) => run.timeLeft))
      if (fault.beforeTaskEnd === undefined || !(left < MAX_POSTPONED_TICKS * world.tick)) begin()
      else time.after(Math.floor(left - fault.beforeTaskEnd), begin)
    })
  }
  time.every(POLL_TICKS * world.tick, () => {
    checks.poll()
    secondChecks?.poll()
    admission?.poll()
    for (const project of requester.projects) countRefereeWait(project, volunteers, POLL_TICKS * world.tick)
  })
  const planned = [...scenario.jobs, ...(scenario.secondProject ? [scenario.secondProject] : [])]
  const tasks = planned.reduce((sum, job) => sum + job.tasks.length, 0)
  requester.events.add(() => {
    const allowed = MAX_MESSAGES.perTask * tasks + (MAX_MESSAGES.perTick * world.elapsed) / world.tick
    if (world.counts.messages > allowed * machines.length) world.violated('the messages do not end')
  })
  const listJobs = (): Job[] => (second ? [...requester.jobs, ...second.jobs] : requester.jobs)
  const isDone = (): boolean => listJobs().length === planned.length && listJobs().every(({ end }) => end)
  await guarded(world, async () => {
    if (!(await world.advance(scenario.deadline, isDone))) world.violated(describeStall(requester))
    checks.poll()
    secondChecks?.poll()
  })
  checkWork(requester, scenario.maxWork)
  for (const machine of [...requester.projects, ...machines]) machine.dispose()
  return { world, requester, jobs: listJobs() }
}

/** Runs a simulation, and reports an exception that would have crashed a real agent as a violation. */
export async function guarded(world: World, run: () => Promise<void>): Promise<void> {
  const onCrash = (error: unknown): void =>
    world.violated(`an agent crashed: ${error instanceof Error ? error.stack : errorText(error)}`)
  process.on('unhandledRejection', onCrash)
  await run().catch(onCrash)
  process.off('unhandledRejection', onCrash)
}

function inject(fault: Fault, machine: Computer<Service>): () => void {
  switch (fault.kind) {
    case 'kill':
      return machine.kill()
    case 'shutdown':
      return machine.shutDown()
    case 'sleep':
      return machine.sleep()
    case 'stall':
      return machine.stall()
    case 'partition':
      return machine.partition()
    case 'full-disk':
      return machine.fillDisk()
    case 'overload':
      return machine.overload(fault.callbackTime, fault.share)
    case 'clock-jump':
      return machine.shiftClock(fault.offset)
    case 'hold':
    case 'cancel':
      if (!(machine instanceof SimulatedRequester)) throw new TypeError(`a volunteer cannot ${fault.kind}`)
      return machine.interrupt(fault.kind)
    default:
      if (!(machine instanceof SimulatedVolunteer)) throw new TypeError(`a requester cannot ${fault.kind}`)
      if (fault.kind === 'replace') return machine.replace()
      if (fault.kind === 'revoke') return machine.revoke()
      return machine.pause(({ pause: 'nothing', finish: 'begun', freeze: 'frozen' } as const)[fault.kind])
  }
}

/** Adds `span` to each job whose tasks volunteers have all computed and no longer run, if the referee is busy. */
function countRefereeWait(
  { agent, jobs, accounts }: SimulatedRequester,
  volunteers: readonly SimulatedVolunteer[],
  span: Milliseconds,
): void {
  if (!agent?.sandbox.runs.size) return
  const running = new Set(
    volunteers.flatMap((one) => [...(one.agent?.sandbox.runs ?? [])].map(({ task }) => task.id)),
  )
  for (const job of jobs) {
    const isWaiting = !job.end && job.tasks.every(({ id }) => accounts.of(id).begun > 0 && !running.has(id))
    if (isWaiting) job.refereeWait = (job.refereeWait ?? 0) + span
  }
}

function describeStall({ agent }: SimulatedRequester): string {
  const open = agent?.service.list().map(({ tasks, accepted }) => `${accepted} of ${tasks} results`)
  return `the faults have stopped, but a campaign does not end: ${open?.join(', ')}`
}

function checkWork({ world, jobs, accounts }: SimulatedRequester, maxWork = Number.POSITIVE_INFINITY): void {
  const tasks = jobs.flatMap((job) => job.tasks)
  const work = accounts.countComputations(tasks) / tasks.length
  if (work > maxWork) world.violated(`each task was computed ${work.toFixed(2)} times, more than ${maxWork}`)
}
