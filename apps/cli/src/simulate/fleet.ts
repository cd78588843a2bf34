import { type ChildProcess, spawn } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { availableParallelism, tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { createControlClient } from '@askee/client'
import { AskeeError } from '@askee/core'
import type { ExecutorPolicy } from '@askee/sandbox'
import type { FaultKind } from '@askee/simulator/faults'
import type { FleetAgent as LaunchedAgent } from '@askee/simulator/scenarios/launcher'
import { z } from 'zod'
import { LOOPBACK_FLAGS } from './loopback.ts'

/** Timeout for an agent to start. On a busy machine a start can take a minute. */
const START_TIMEOUT_MS = 240_000
/** Time for an agent to stop gracefully before it is killed. */
const STOP_TIMEOUT_MS = 3_000

/** Maximum number of agents that start at the same time. Starting more at once would only slow down each start. */
const CONCURRENT_STARTS = 2 * availableParallelism()

/** Initial and maximum delay before a crashed agent restarts. The delay doubles with each crash. */
const FIRST_RESTART_MS = 100
const MAX_RESTART_MS = 5_000

const AGENT = fileURLToPath(new URL('../../bin/askee.js', import.meta.url))
const FAULTY_AGENT = fileURLToPath(new URL('../../bin/faulty-agent.js', import.meta.url))

const readySchema = z.object({ node: z.string(), socket: z.string() })

/** An agent of a simulation. Its `pid` is not updated when the agent restarts. */
export interface FleetAgent extends LaunchedAgent {
  readonly faults: readonly FaultKind[]
  /** Number of unexpected exits. */
  crashes: number
  /** Every node id that the agent has used. */
  readonly names: Set<string>
}

export interface AgentPlan {
  readonly name: string
  readonly faults: readonly FaultKind[]
  /** The number of replicas of each task. Nodes with the fault `coalition` lie only if they were assigned all replicas. */
  readonly replicas?: number
  readonly seed: number
  readonly executor: ExecutorPolicy
  /** If set, the agent obeys the user's rules about when to work. By default agents run unattended. */
  readonly attended?: { readonly slots: number }
  /** Called when the agent restarts under a new identity. */
  readonly onRenamed?: (agent: FleetAgent) => Promise<void>
}

/** Real agents in child processes that share a temporary folder. They exit when the fleet is stopped or this process dies. */
export class SimulatedFleet {
  readonly directory: string
  readonly #children = new Map<string, ChildProcess>()
  #stopping = false
  readonly agents: FleetAgent[] = []

  private constructor(directory: string) {
    this.directory = directory
  }

  static async create(): Promise<SimulatedFleet> {
    return new SimulatedFleet(await mkdtemp(join(tmpdir(), 'askee-sim-')))
  }

  /** Starts an agent. If it crashes later, it is restarted with the same data directory. */
  async launch(plan: AgentPlan): Promise<FleetAgent> {
    if (this.#stopping) throw new AskeeError('simulate/start', 'the simulation has ended')
    const child = this.#spawn(plan)
    const agent = await this.#register(child, plan)
    this.#keepAlive(plan, agent, child)
    return agent
  }

  /** Starts a program that runs an agent, and sends it `setup` and its data `directory` over IPC. It is never restarted. */
  async launchProgram(
    program: string,
    name: string,
    setup: object,
  ): Promise<{ agent: FleetAgent; child: ChildProcess }> {
    if (this.#stopping) throw new AskeeError('simulate/start', 'the simulation has ended')
    const child = spawn(process.execPath, ['--disable-sigusr1', program], {
      stdio: ['pipe', 'pipe', 'inherit', 'ipc'],
    })
    this.#children.set(name, child)
    child.send({ ...setup, directory: this.#directoryOf(name) }, () => undefined)
    return { agent: await this.#register(child, { name, faults: [] }), child }
  }

  async #register(child: ChildProcess, plan: Pick<AgentPlan, 'name' | 'faults'>): Promise<FleetAgent> {
    const ready = await firstLine(child, plan.name)
    const agent: FleetAgent = {
      name: plan.name,
      node: ready.node,
      client: createControlClient(ready.socket),
      directory: this.#directoryOf(plan.name),
      pid: child.pid ?? 0,
      faults: plan.faults,
      crashes: 0,
      names: new Set([ready.node]),
    }
    this.agents.push(agent)
    return agent
  }

  /** Starts several agents with limited concurrency, and returns them in order. */
  async launchAll(plans: readonly AgentPlan[]): Promise<FleetAgent[]> {
    const agents: FleetAgent[] = []
    const waiting = plans.entries()
    const launchNext = async (): Promise<void> => {
      for (const [i, plan] of waiting) agents[i] = await this.launch(plan)
    }
    await Promise.all(Array.from({ length: CONCURRENT_STARTS }, launchNext))
    return agents
  }

  async stop(): Promise<void> {
    this.#stopping = true
    await Promise.all([...this.#children.values()].map(endProcess))
    await rm(this.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }

  /** Has no spaces, so that commands can name it without quotes. */
  #directoryOf(name: string): string {
    return join(this.directory, name.replaceAll(' ', '-'))
  }

  #spawn({ name, executor, faults, attended, seed, replicas = 1 }: AgentPlan): ChildProcess {
    const args = faults.length === 0 ? [AGENT, 'agent'] : [FAULTY_AGENT]
    args.push('--data', this.#directoryOf(name), '--executor', executor)
    if (faults.length === 0) {
      args.push(...LOOPBACK_FLAGS)
      if (attended === undefined) args.push('--unattended')
      // Many agents share this machine, so each runs one task by default.
      args.push('--slots', `${attended?.slots ?? 1}`, '--log-level', 'error', '--lifeline', '--json')
    } else args.push('--seed', `${seed}`, '--faults', faults.join(','), '--replicas', `${replicas}`)
    const { ASKEE_UNATTENDED: _, ...env } = process.env
    const child = spawn(process.execPath, ['--disable-sigusr1', ...args], {
      env,
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#children.set(name, child)
    return child
  }

  #keepAlive(plan: AgentPlan, agent: FleetAgent, child: ChildProcess): void {
    child.once('exit', () => {
      this.#children.delete(plan.name)
      if (this.#stopping) return
      agent.crashes++
      const wait = Math.min(MAX_RESTART_MS, FIRST_RESTART_MS * 2 ** Math.min(agent.crashes, 8))
      setTimeout(() => {
        if (this.#stopping) return
        const next = this.#spawn(plan)
        this.#keepAlive(plan, agent, next)
        if (plan.onRenamed !== undefined) void recordIdentity(next, plan, agent)
      }, wait)
    })
  }
}

/** Records the node ID of a restarted agent if the ID has changed. Does nothing if the agent exits before it is ready. */
async function recordIdentity(child: ChildProcess, plan: AgentPlan, agent: FleetAgent): Promise<void> {
  const ready = await firstLine(child, plan.name).catch(() => undefined)
  if (ready === undefined || agent.names.has(ready.node)) return
  agent.names.add(ready.node)
  await plan.onRenamed?.(agent).catch(() => undefined)
}

async function firstLine(child: ChildProcess, name: string): Promise<z.output<typeof readySchema>> {
  const { stdout } = child
  if (stdout === null) throw new AskeeError('simulate/start', `${name} has no standard output`)
  const timer = setTimeout(() => child.kill('SIGKILL'), START_TIMEOUT_MS)
  try {
    for await (const line of createInterface({ input: stdout })) {
      // An agent that cannot start prints its error here too.
      const { data } = readySchema.safeParse(JSON.parse(line))
      if (data !== undefined) return data
    }
  } finally {
    clearTimeout(timer)
  }
  throw new AskeeError('simulate/start', `${name} ended before it was ready; its error stands above`)
}

async function endProcess(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return
  const gone = new Promise<void>((resolve) => child.once('exit', () => resolve()))
  const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS)
  child.stdin?.end()
  child.kill('SIGTERM')
  await gone
  clearTimeout(timer)
}
