import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Crowd, type CrowdInit, type CrowdSample } from '../fixtures/crowd/crowd.ts'
import { type FinishedSweep, inviteCrowd, runSweep } from '../fixtures/crowd/project.ts'
import { SimulatedInternetAgents } from '../fixtures/internet/agents.ts'
import { type RunningAgent, waitForCondition } from '../fixtures/mesh.ts'
import { readProcessCpuTime } from './cpu-time.ts'
import type { ProgressLogger } from './measure.ts'
import { readResidentMiB } from './volunteer.ts'

/** How many volunteers share one public address. */
const CLASSROOM = 100
const MAX_WAIT_SECONDS = 900
const SAMPLE_PERIOD_MS = 2000
const LOG_PERIOD_MS = 20_000

export interface CrowdRunInit extends Pick<CrowdInit, 'count' | 'kind' | 'taskSeconds'> {
  /** With `relay`, the requester is behind a router too, and no direct connection is possible. */
  readonly path: 'direct' | 'relay'
}

/** What one agent's process used during a measurement. */
export interface ProcessCost {
  /** Percent of one core. */
  readonly cpu: number
  /** Peak resident memory, in MiB. */
  readonly memory: number
  /** Bytes per second in both directions, with packet headers. */
  readonly traffic: number
}

export interface CrowdMeasurement {
  /** Percent of the volunteers' slots that ran tasks. Tasks that were killed do not count. */
  readonly busy: number
  /** The most tasks that ran at once. */
  readonly atOnce: number
  readonly requester: ProcessCost
  readonly relay: ProcessCost | undefined
  /** Percent of one core that the volunteers' processes used. */
  readonly crowdCpu: number
  /** The most connections that any volunteer held. */
  readonly maxConnections: number
  /** The slowest status request to the requester, in milliseconds. */
  readonly status: number
}

/** One ordinary `askee agent` and its volunteers in a simulated internet. The volunteers are behind a router. */
export class CrowdRun {
  readonly #init: CrowdRunInit
  readonly #log: ProgressLogger
  readonly #agents = new SimulatedInternetAgents({ hosts: 1, homes: 2, routers: 'symmetric' })
  /** In memory, because a thousand volunteers would otherwise share one disk with the requester's journal. */
  readonly #crowdDirectory = mkdtempSync('/dev/shm/askee-crowd-')
  readonly #host: string
  #relay: RunningAgent | undefined
  #requester!: RunningAgent
  #crowd: Crowd | undefined
  #loggedAt = 0

  constructor(init: CrowdRunInit, log: ProgressLogger) {
    this.#init = init
    this.#log = log
    this.#host = init.path === 'relay' ? 'home2' : 'public1'
  }

  /** Starts all nodes, and resolves when every volunteer has accepted the invitation. */
  async start(): Promise<void> {
    const { count, kind, path, taskSeconds } = this.#init
    const agents = this.#agents
    agents.net.spread(1, Math.ceil(count / CLASSROOM))
    if (path === 'relay') this.#relay = await agents.relay()
    await this.#startRequester([])
    const link = await inviteCrowd(agents.dataOf(this.#host))
    const directory = this.#crowdDirectory
    const init = { directory, count, kind, link, taskSeconds, network: 'public' } as const
    this.#crowd = new Crowd(init, agents.net.on('home1'))
    await this.until(({ connections }) => connections.length === count)
  }

  /** Kills the requester, and starts it again with these options. */
  async restartRequester(options: readonly string[] = []): Promise<void> {
    await this.#requester.kill()
    await this.#startRequester(options)
  }

  /** Runs a campaign to its end, or resumes the one with this name. */
  sweep(name: string, tasks: number): Promise<FinishedSweep> {
    return runSweep(this.#agents.dataOf(this.#host), this.#agents.dataOf(name), tasks)
  }

  /** Samples the crowd until the condition holds, and returns the last sample. */
  async until(condition: (sample: CrowdSample) => boolean | Promise<boolean>): Promise<CrowdSample> {
    const giveUp = performance.now() + MAX_WAIT_SECONDS * 1000
    while (performance.now() < giveUp) {
      const sample = await (this.#crowd as Crowd).sample()
      if (performance.now() > this.#loggedAt + LOG_PERIOD_MS) this.#logProgress(sample)
      if (await condition(sample)) return sample
      await sleep(SAMPLE_PERIOD_MS)
    }
    throw new Error(`the crowd did not get further within ${MAX_WAIT_SECONDS} s`)
  }

  /** @param during an action that is part of the measured time; it may restart the requester */
  async measure(seconds: number, during?: () => Promise<void>): Promise<CrowdMeasurement> {
    const first = await this.until(() => true)
    const began = performance.now()
    const crowdCpuTime = (): number =>
      (this.#crowd as Crowd).pids.reduce((sum, pid) => sum + readProcessCpuTime(pid).own, 0)
    const crowdBefore = crowdCpuTime()
    const relayCost = this.#relay && startMeasuringCost(this.#relay)
    await during?.()
    const requesterCost = startMeasuringCost(this.#requester)
    const peaks = { atOnce: 0, maxConnections: 0, status: 0 }
    const last = await this.until(async ({ running, connections }) => {
      if (performance.now() > began + seconds * 1000) return true
      peaks.atOnce = Math.max(peaks.atOnce, running)
      peaks.maxConnections = Math.max(peaks.maxConnections, ...connections)
      const asked = performance.now()
      await this.#requester.client.status()
      peaks.status = Math.max(peaks.status, performance.now() - asked)
      return false
    })
    const elapsed = performance.now() - began
    return {
      ...peaks,
      busy: (100 * (last.busyTime - first.busyTime)) / (elapsed * this.#init.count),
      requester: requesterCost(),
      relay: relayCost?.(),
      crowdCpu: (100 * (crowdCpuTime() - crowdBefore)) / elapsed,
    }
  }

  async stop(): Promise<void> {
    await this.#crowd?.stop()
    await this.#agents.remove()
    rmSync(this.#crowdDirectory, { recursive: true })
  }

  async #startRequester(options: readonly string[]): Promise<void> {
    const reach =
      this.#relay === undefined
        ? ['--listen', '/ip4/0.0.0.0/tcp/4001', '--announce', '/ip4/20.0.0.1/tcp/4001']
        : ['--bootstrap', `/ip4/20.0.0.1/tcp/4001/p2p/${this.#relay.node}`]
    this.#requester = await this.#agents.start(this.#host, [...reach, ...options])
    const isReachable = async (): Promise<boolean> =>
      (await this.#requester.client.status()).addresses.some((address) => address.startsWith('/ip4/20.'))
    await waitForCondition('a public address of the requester', isReachable)
  }

  #logProgress({ connections, volunteers, running, started, killed }: CrowdSample): void {
    this.#loggedAt = performance.now()
    const joined = `${connections.length} started, ${connections.filter((count) => count > 0).length} connected`
    this.#log(
      `  volunteers: ${joined}, ${volunteers} have worked; tasks: ${running} running, ${started} started, ${killed} killed`,
    )
  }
}

/** Returns a function that gives the agent's cost since this call. The agent must be alone in its network namespace. */
function startMeasuringCost(agent: RunningAgent): () => ProcessCost {
  const read = () => {
    const [, counters = ''] = /eth0:(.*)/.exec(readFileSync(`/proc/${agent.pid}/net/dev`, 'utf8')) ?? []
    const [received = 0, , , , , , , , sent = 0] = counters.trim().split(/\s+/).map(Number)
    return { at: performance.now(), cpuTime: readProcessCpuTime(agent.pid).own, bytes: received + sent }
  }
  const before = read()
  return () => {
    const after = read()
    const elapsed = after.at - before.at
    return {
      cpu: (100 * (after.cpuTime - before.cpuTime)) / elapsed,
      memory: readResidentMiB(agent, 'VmHWM'),
      traffic: (1000 * (after.bytes - before.bytes)) / elapsed,
    }
  }
}
