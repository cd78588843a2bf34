import { createCampaignTopicRules } from '@askee/compute-protocol/topic'
import {
  type ConsentRegistry,
  createConsentRegistry,
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
  createTableAuditSink,
  type RevocationExchange,
  type RevocationStore,
} from '@askee/consent'
import {
  type BlockStore,
  type Clock,
  type Digest,
  errorText,
  type Logger,
  type Mesh,
  type Milliseconds,
  type NodeId,
  type Random,
  type Startable,
  startAll,
  type Timers,
} from '@askee/core'
import { MINUTE } from '@askee/core/units'
import { createIdentity, type Identity } from '@askee/keys'
import type { BlockServerInit } from '@askee/network'
import type { Database } from '@askee/store'
import { CONSENT_MIGRATIONS } from '@askee/store'
import type { SeededRandom } from '../shared/random.ts'
import { SimulatedDisk } from './disk.ts'
import type { Link, SimulatedNetwork } from './network.ts'
import { SimulatedProcess } from './process.ts'
import { SimulatedSandbox, type SimulatedSandboxInit } from './sandbox.ts'
import type { World } from './world.ts'

/** How long a responsive agent may take to stop, not counting the tasks' polls. */
const STOP_TIMEOUT: Milliseconds = 5 * MINUTE

/** What a machine gives to the product's worker or requester. */
export interface AgentParts {
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly identity: Identity
  readonly mesh: Mesh
  readonly blocks: BlockStore
  readonly openDatabase: SimulatedDisk['openDatabase']
  readonly database: Database
  readonly consents: ConsentRegistry
  readonly revocations: RevocationStore
  readonly exchange: RevocationExchange
}

export interface Service extends Startable, Pick<BlockServerInit, 'paceServing' | 'onServing'> {
  mayFetch(peer: NodeId, digest: Digest): boolean
}

/** One run of a machine's agent. */
export interface Agent<S extends Service> {
  readonly process: SimulatedProcess
  readonly sandbox: SimulatedSandbox
  readonly consents: ConsentRegistry
  readonly service: S
  state: 'starting' | 'running' | 'stopping'
}

/** A computer that runs an agent, and the faults that any computer can have. Each fault returns the function that ends it. */
export abstract class Computer<S extends Service> {
  readonly name: string
  readonly disk = new SimulatedDisk()
  readonly link: Link
  identity: Identity
  agent: Agent<S> | undefined
  /** When a fault of this machine last began or ended, and how many are under way. */
  readonly faults = { count: 0, changedAt: 0 }
  protected readonly world: World
  protected readonly random: SeededRandom
  protected abstract readonly role: 'requester' | 'volunteer'
  protected owner: Identity
  readonly #network: SimulatedNetwork
  readonly #clock: Clock
  #clockOffset: Milliseconds = 0
  /** The time that the monotonic clock has missed. */
  #slept: Milliseconds = 0
  #downCount = 1
  #stop = async (): Promise<void> => {}

  constructor(world: World, network: SimulatedNetwork, name: string) {
    this.name = name
    this.world = world
    this.random = world.forkRandom()
    this.identity = createIdentity(this.random)
    this.owner = createIdentity(this.random)
    this.link = { latency: 5 + this.random.below(40), outages: 0 }
    this.#network = network
    this.#clock = {
      now: () => world.time.now() + this.#clockOffset,
      monotonic: () => world.elapsed - this.#slept,
    }
  }

  protected abstract sandboxInit(): SimulatedSandboxInit
  protected abstract createService(parts: AgentParts, sandbox: SimulatedSandbox): S
  protected abstract onStarted(agent: Agent<S>): void

  /** Whether the machine is on and has been free of faults for `span`. */
  isHealthyFor(span: Milliseconds): boolean {
    const { count, changedAt } = this.faults
    const isUp = this.agent?.state === 'running' && this.agent.process.isResponsive
    return isUp && count === 0 && this.world.elapsed - changedAt >= span
  }

  /** Switches the machine on for the first time, or ends one of the faults that keep it off. */
  switchOn(): void {
    if (--this.#downCount === 0) this.#startAgent()
  }

  /** Kills the agent with `kill -9`. */
  kill(): () => void {
    this.#downCount++
    this.#endProcess()
    return this.fault('killed', () => this.switchOn())
  }

  /** Stops the agent cleanly. */
  shutDown(): () => void {
    const { agent, world } = this
    if (agent?.state !== 'running') return this.kill()
    this.#downCount++
    agent.state = 'stopping'
    const end = (): void => void (this.agent === agent && this.#endProcess())
    agent.process.deliver(() => {
      this.#stop().then(end, (error: unknown) => this.#onFailure(agent.process, 'stop', error))
      const { changedAt, count } = this.faults
      agent.process.after(STOP_TIMEOUT + 4 * world.tick, () => {
        if (count === 1 && this.faults.changedAt === changedAt) world.violated(`${this.name} does not stop`)
        end()
      })
    })
    return this.fault('shut down', () => this.switchOn())
  }

  /** Suspends the whole machine, which must be awake. Half of the time the monotonic clock stops too, as on Linux. */
  sleep(): () => void {
    const { agent, world } = this
    const ends = [this.#cutLink(), agent?.process.suspend(), agent?.sandbox.slowDown(0)]
    const since = world.elapsed
    return this.fault('asleep', () => {
      if (this.random.happens(0.5) && agent?.process.isAlive) this.#slept += world.elapsed - since
      for (const end of ends) end?.()
    })
  }

  /** Blocks the agent's event loop, while its tasks and connections continue. */
  stall(): () => void {
    return this.fault('stalled', this.agent?.process.suspend())
  }

  /** Makes each callback of the agent take `callbackTime`, and leaves its tasks only `share` of their CPU time. */
  overload(callbackTime: Milliseconds, share: number): () => void {
    const { agent } = this
    if (agent !== undefined) agent.process.callbackTime += callbackTime
    const restore = agent?.sandbox.slowDown(share)
    return this.fault('overloaded', () => {
      if (agent !== undefined) agent.process.callbackTime -= callbackTime
      restore?.()
    })
  }

  partition(): () => void {
    return this.fault('partitioned', this.#cutLink())
  }

  fillDisk(): () => void {
    this.disk.isFull = true
    return this.fault('disk full', () => {
      this.disk.isFull = false
    })
  }

  /** Sets the wall clock wrong for good, by less than the protocol tolerates. */
  setClock(offset: Milliseconds): void {
    this.#clockOffset = offset
  }

  /** Sets the wall clock wrong by `offset`. */
  shiftClock(offset: Milliseconds): () => void {
    this.#clockOffset += offset
    return this.fault(`clock off by ${offset} ms`, () => {
      this.#clockOffset -= offset
    })
  }

  /** Frees the machine's memory at the end of a simulation. */
  dispose(): void {
    this.#endProcess()
    this.disk.erase()
  }

  /** Restarts the machine with an empty disk and new keys. */
  protected reinstall(): void {
    this.reinstallAfter(this.kill())
  }

  /** @param restart ends the fault that keeps the machine off */
  protected reinstallAfter(restart: () => void): void {
    this.#endProcess()
    this.disk.erase()
    this.identity = createIdentity(this.random)
    this.owner = createIdentity(this.random)
    restart()
  }

  /** Records the start of a fault, and returns a function that ends it. */
  protected fault(name: string, end?: () => void): () => void {
    const record = (change: number, text: string): void => {
      this.world.log(this.name, text)
      this.faults.count += change
      this.faults.changedAt = this.world.elapsed
    }
    record(1, name)
    return () => {
      record(-1, `no longer ${name}`)
      end?.()
    }
  }

  #cutLink(): () => void {
    const change = (by: number): void => {
      this.link.outages += by
      this.#network.update(this.link)
    }
    change(1)
    return () => change(-1)
  }

  #startAgent(): void {
    const { world, disk, identity, random, link } = this
    this.#endProcess()
    if (disk.isFull) {
      // The agent cannot open its stores, and the system tries again.
      world.time.after(5 * world.tick, this.kill())
      return
    }
    const process = new SimulatedProcess(world.time, this.#clock, this.role === 'volunteer' ? world.tick : 0)
    const logger = world.loggerOf(this.name, (text) => {
      if (process.isAlive && !disk.isFull) world.violated(`${this.name} logged an error: ${text}`)
    })
    const ports = { clock: process, timers: process, random, logger }
    const blocks = disk.openBlocks('blocks')
    const topics = new Map([...createCampaignTopicRules(process), ...createConsentTopicRules(process)])
    const mesh = this.#network.createMesh(identity.id, process, link, {
      topics,
      blocks,
      mayFetch: (peer, digest) => service.mayFetch(peer, digest),
      paceServing: async (...piece) => service.paceServing?.(...piece),
      onServing: (...piece) => service.onServing?.(...piece),
    })
    const { openDatabase } = disk
    const database = openDatabase('consents', CONSENT_MIGRATIONS)
    const consents = createConsentRegistry(
      { ...ports, database, volunteer: this.owner, audit: createTableAuditSink(database) },
      { subject: identity.id },
    )
    const revocations = createRevocationStore({ database, clock: process })
    const statusKey = async (): Promise<Identity> => this.owner
    const exchange = createRevocationExchange({
      ...ports,
      mesh,
      statusKey,
      registry: consents,
      book: revocations,
    })
    const sandbox = new SimulatedSandbox(world, process, this.sandboxInit())
    const parts = {
      ...ports,
      identity,
      mesh,
      blocks,
      openDatabase,
      database,
      consents,
      revocations,
      exchange,
    }
    const service: S = this.createService(parts, sandbox)
    const agent: Agent<S> = { process, sandbox, consents, service, state: 'starting' }
    this.agent = agent
    startAll([exchange, service]).then(
      (stop) => {
        if (!process.isAlive) return
        this.#stop = stop
        agent.state = 'running'
        this.#network.attach(link, this.role)
        this.onStarted(agent)
      },
      (error: unknown) => this.#onFailure(process, 'start', error),
    )
  }

  /** An agent may fail to start or stop only on a full disk. The system then tries again. */
  #onFailure(process: SimulatedProcess, step: string, error: unknown): void {
    if (!process.isAlive) return
    if (!this.disk.isFull) this.world.violated(`${this.name} failed to ${step}: ${errorText(error)}`)
    this.world.time.after(10 * this.world.tick, this.kill())
  }

  #endProcess(): void {
    if (this.agent === undefined) return
    this.agent.process.isAlive = false
    this.agent.sandbox.slowDown(0)
    this.agent = undefined
    this.disk.endProcess()
    this.#network.detach(this.link)
  }
}
