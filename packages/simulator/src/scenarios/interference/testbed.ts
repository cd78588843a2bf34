import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { availableParallelism, setPriority } from 'node:os'
import type { Readable } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Milliseconds } from '@askee/core'
import type { CpuUsageProfile } from '@askee/idle/governor/rules'
import { type CpuTicks, readCpuTicks } from '@askee/idle/profile'
import type { ExecutorPolicy } from '@askee/sandbox'
import { loadModule } from '@askee/workloads'
import type { WorkloadTimings } from '../foreground/main.ts'
import type { ForegroundWorkload } from '../foreground/workloads.ts'
import type { Fleet, FleetAgent, FleetLauncher } from '../launcher.ts'
import type { InterferenceCondition, SteadyCondition } from './conditions.ts'
import { SimulatedUser } from './simulated-user.ts'

/** Time for caches and CPU frequencies to adapt to a new condition. */
const SETTLE: Milliseconds = 40
/** How long to wait for tasks to start or resume. If an overloaded machine takes longer, the report shows it. */
const START_TIMEOUT: Milliseconds = 30_000
const RESUME_TIMEOUT: Milliseconds = 2000
const POLL: Milliseconds = 10
/** In the condition `returning`: the time from the end of a measurement until the rules count the user as away again. */
const AWAY_MARGIN: Milliseconds = 30
/** How long the workload `launch` may take on a quiet machine. */
const MAX_LAUNCH: Milliseconds = 100
/** The time after the input that the condition `returning` covers. People notice delays from about this length. */
const RETURN_SPAN: Milliseconds = 100
const NICEST = 19
/** Source of the busy loop that the control conditions run. It ends by itself in case it is never killed. */
const BUSY_LOOP = 'console.log(); for (const end = Date.now() + 30_000; Date.now() < end; );'
/**
 * Rules that disable the network, CPU, battery and temperature limits. `FREEZE_RULES` adds a memory limit that is always
 * exceeded, so that the tasks are frozen.
 */
const UNLIMITED_RULES = 'metered: work\nprocessor: off\nnetwork: off\nbattery: off\ntemperature: off\n'
const FREEZE_RULES = `${UNLIMITED_RULES}memory: 0 %`
/** The start of the range in which the tasks count primes. Counting takes hours, so the tasks outlast the measurement. */
const FIRST = 10n ** 11n
const LAST = 10n ** 12n

const PROFILE_BY_CONDITION = {
  'computing-quiet': 'quiet',
  'computing-normal': 'normal',
  computing: 'full',
} as const satisfies Partial<Record<InterferenceCondition, CpuUsageProfile>>

/** Rules that allow the CPU share of `profile` whether or not the user is active. */
function alwaysRules(profile: CpuUsageProfile): string {
  return `${UNLIMITED_RULES}memory: off\nhere: ${profile}\naway: ${profile}\naway after: 0 min`
}

/** Rules that let tasks use all CPUs once the user has given no input for the duration `away`. */
function whenAwayRules(away: Milliseconds): string {
  return `${UNLIMITED_RULES}memory: off\naway: full\naway after: ${away / 1000} s`
}

export interface ConditionSample {
  readonly times: Partial<WorkloadTimings>
  /** The percentage of all CPUs used by the agent and its tasks, and by unrelated processes; null except on Linux. */
  readonly own: number | null
  readonly others: number | null
}

type Agents = Readonly<Record<'idle' | 'requester' | 'volunteer', FleetAgent>>

/** The benchmark's processes: a simulated user, a requester, an idle agent and a volunteer that runs one task on each CPU. */
export class InterferenceTestbed {
  readonly #fleet: Fleet
  readonly #user: SimulatedUser
  readonly #agents: Agents
  #lastInput: Milliseconds = Number.NEGATIVE_INFINITY
  /** The name of the volunteer's executor. */
  readonly executor: string

  private constructor(fleet: Fleet, user: SimulatedUser, agents: Agents, executor: string) {
    this.#fleet = fleet
    this.#user = user
    this.#agents = agents
    this.executor = executor
  }

  static async open(
    launcher: FleetLauncher,
    executor: ExecutorPolicy,
    signal: AbortSignal,
  ): Promise<InterferenceTestbed> {
    const user = await SimulatedUser.start(launcher.foreground)
    const fleet = await launcher.createFleet()
    try {
      const plan = { faults: [], seed: 0, executor }
      const idle = await fleet.launch({ ...plan, name: 'idle', attended: { slots: 1 } })
      const requester = await fleet.launch({ ...plan, name: 'requester' })
      const slots = availableParallelism()
      const volunteer = await fleet.launch({ ...plan, name: 'volunteer', attended: { slots } })
      await volunteer.client.setRules({ text: alwaysRules('full') })
      await launcher.invite(requester, [volunteer])
      await launcher.untilMet(requester, 1, signal)
      await submitPrimes(requester, slots, launcher.purpose)
      const { name } = (await volunteer.client.status()).executor
      const testbed = new InterferenceTestbed(fleet, user, { idle, requester, volunteer }, name)
      await testbed.#untilComputing(START_TIMEOUT, signal)
      const pids = fleet.agents.map(({ pid }) => pid)
      await user.attach(volunteer.pid, pids)
      await testbed.#rest()
      process.kill(idle.pid, 'SIGSTOP')
      return testbed
    } catch (error) {
      user.stop()
      await fleet.stop()
      throw error
    }
  }

  /** Times one foreground workload under one condition. */
  async measure(
    condition: SteadyCondition,
    foreground: ForegroundWorkload,
    span: Milliseconds,
    signal: AbortSignal,
  ): Promise<ConditionSample> {
    const end = await this.#enter(condition, signal)
    try {
      const before = await this.#settle(signal)
      const [times = []] = await this.#user.work({ foreground, blocks: [{ span }] })
      return { times: { [foreground]: times }, ...cpuPercentages(before, this.#readTicks()) }
    } finally {
      await end()
    }
  }

  /**
   * Times one workload while the user returns: input arrives while all tasks run, and then the agent is suspended, resumed and
   * suspended again. The workload never pauses, because a virtual CPU that has slept runs at another speed.
   */
  async measureReturn(
    foreground: ForegroundWorkload,
    span: Milliseconds,
    signal: AbortSignal,
  ): Promise<Record<'returning' | 'alone' | 'frozen' | 'alone-again', ConditionSample>> {
    const { pid } = this.#agents.volunteer
    // A launch outlasts its block. A second one would hide half of the first one's delay.
    const first = foreground === 'launch' ? span : RETURN_SPAN
    // The user must count as present until the agent has been suspended for the second time.
    const away = (foreground === 'launch' ? 3 * MAX_LAUNCH : first + 3 * span) + AWAY_MARGIN
    await sleep(Math.max(0, this.#lastInput + away - performance.now()), undefined, { signal })
    this.#wake()
    await this.#compute(whenAwayRules(away), signal)
    const input = await this.#user.findInput()
    const before = await this.#settle(signal)
    const atInput = this.#readTicks()
    const [stop, resume] = [
      { pid, signal: 'SIGSTOP' },
      { pid, signal: 'SIGCONT' },
    ] as const
    const later = [stop, resume, stop].map((start) => ({ span, start }))
    const blocks = await this.#user.work({
      foreground,
      blocks: [{ span: first, start: input }, ...later],
    })
    const worked = blocks.flat().reduce((sum, time) => sum + time, 0)
    this.#lastInput = performance.now() - Math.max(first + 3 * span, worked)
    const [computing, afterwards] = [
      cpuPercentages(before, atInput),
      cpuPercentages(atInput, this.#readTicks()),
    ]
    const [returning = [], alone = [], frozen = [], again = []] = blocks
    const sample = (times: number[], cpu = afterwards): ConditionSample => ({
      times: { [foreground]: times },
      ...cpu,
    })
    return {
      returning: sample(returning, computing),
      alone: sample(alone),
      frozen: sample(frozen),
      'alone-again': sample(again),
    }
  }

  /** Lets a new condition take effect, and returns the CPU ticks from before. */
  async #settle(signal: AbortSignal): Promise<readonly CpuTicks[]> {
    // A real requester runs on another machine, so it must not use CPU time here.
    process.kill(this.#agents.requester.pid, 'SIGSTOP')
    const before = this.#readTicks()
    await sleep(SETTLE, undefined, { signal })
    return before
  }

  #readTicks(): readonly CpuTicks[] {
    return [this.#agents.volunteer.pid, this.#user.pid].map(readCpuTicks).filter((ticks) => ticks !== null)
  }

  async close(): Promise<void> {
    this.#user.stop()
    for (const { pid } of this.#fleet.agents) {
      try {
        process.kill(pid, 'SIGCONT')
      } catch {
        // Ctrl-C also reaches the agents, and this one has already exited.
      }
    }
    await this.#fleet.stop()
  }

  /** Sets up a condition, and returns the function that ends it. Between conditions, all agents and tasks are suspended. */
  async #enter(condition: SteadyCondition, signal: AbortSignal): Promise<() => Promise<void>> {
    switch (condition) {
      case 'alone':
        return async () => undefined
      case 'idle':
        process.kill(this.#agents.idle.pid, 'SIGCONT')
        return async () => void process.kill(this.#agents.idle.pid, 'SIGSTOP')
      case 'computing-quiet':
      case 'computing-normal':
      case 'computing':
        this.#wake()
        await this.#compute(alwaysRules(PROFILE_BY_CONDITION[condition]), signal)
        return () => this.#rest()
      case 'control-normal':
      case 'control-nice': {
        const hogs = Array.from({ length: availableParallelism() }, () => startBusyLoop(condition))
        await Promise.all(hogs.map(({ stdout }) => once(stdout as Readable, 'data', { signal })))
        return async () => {
          for (const one of hogs) one.kill('SIGKILL')
        }
      }
    }
  }

  #wake(): void {
    for (const { pid } of [this.#agents.volunteer, this.#agents.requester]) process.kill(pid, 'SIGCONT')
  }

  async #compute(text: string, signal: AbortSignal): Promise<void> {
    await this.#agents.volunteer.client.setRules({ text })
    await this.#untilComputing(RESUME_TIMEOUT, signal)
  }

  async #rest(): Promise<void> {
    await this.#agents.volunteer.client.setRules({ text: FREEZE_RULES })
    for (const { pid } of [this.#agents.volunteer, this.#agents.requester]) process.kill(pid, 'SIGSTOP')
  }

  async #untilComputing(timeout: Milliseconds, signal: AbortSignal): Promise<void> {
    const deadline = performance.now() + timeout
    while (performance.now() < deadline) {
      const { state, running } = await this.#agents.volunteer.client.state()
      if (state === 'working' && running.length >= availableParallelism()) return
      await sleep(POLL, undefined, { signal })
    }
  }
}

/** Starts a process that keeps one CPU busy, at normal or at the lowest priority. */
function startBusyLoop(condition: 'control-normal' | 'control-nice'): ChildProcess {
  const isNice = condition === 'control-nice'
  const child = spawn(process.execPath, ['--disable-sigusr1', '--eval', BUSY_LOOP], {
    stdio: ['ignore', 'pipe', 'ignore'],
    detached: isNice,
  })
  if (isNice && child.pid !== undefined) setPriority(child.pid, NICEST)
  return child
}

async function submitPrimes({ client }: FleetAgent, slots: number, purpose: string): Promise<void> {
  const step = (LAST - FIRST) / BigInt(slots)
  const inputs = Array.from({ length: slots }, (_, index) => {
    const range = Buffer.alloc(16)
    range.writeBigUInt64LE(FIRST + step * BigInt(index))
    range.writeBigUInt64LE(LAST, 8)
    return client.putBlock(range)
  })
  await client.submit({
    purpose,
    kind: 'scientific-compute',
    module: await client.putBlock(await loadModule('primes')),
    inputs: await Promise.all(inputs),
    resources: {
      fuel: '9000000000000000000',
      memoryBytes: 4_194_304,
      outputBytes: 64,
      wallTimeMs: 3_000_000,
    },
    f: 0,
    deadlineMs: 3_600_000,
    minReputation: 0,
  })
}

/**
 * Computes the CPU percentages of the agent and of unrelated processes between two readings. A reading holds the CPU ticks of the
 * volunteer's agent and of the foreground process. It is empty if the system does not report ticks.
 */
function cpuPercentages(
  [agent, foreground]: readonly CpuTicks[],
  [agentNow, foregroundNow]: readonly CpuTicks[],
): Pick<ConditionSample, 'own' | 'others'> {
  if (!agent || !foreground || !agentNow || !foregroundNow) return { own: null, others: null }
  const all = agentNow.all - agent.all
  const own = agentNow.own - agent.own
  const others = agentNow.busy - agent.busy - own - (foregroundNow.own - foreground.own)
  return { own: (100 * own) / all, others: (100 * Math.max(0, others)) / all }
}
