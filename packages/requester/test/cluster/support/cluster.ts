import { isAbsolute } from 'node:path'
import { PROTOCOL_FEATURES, RECENT_RELEASE_FLAG } from '@askee/compute-protocol/features'
import { readMemoryGuardLimit } from '@askee/compute-protocol/memory-guard'
import type { Prover } from '@askee/compute-protocol/proofs'
import { createCampaignTopicRules } from '@askee/compute-protocol/topic'
import {
  type ConsentGate,
  type ConsentInventory,
  type ConsentPermissions,
  type ConsentRegistry,
  createConsentInventory,
  createConsentTopicRules,
  createRevocationExchange,
  createRevocationStore,
  createTokenVerifier,
  type RevocationStore,
} from '@askee/consent'
import { grantForTest, testRegistry } from '@askee/consent/testing'
import {
  type BlockStore,
  type CampaignId,
  type Clock,
  digestOf,
  type Fuel,
  type Mesh,
  type Milliseconds,
  type NodeId,
  silentLogger,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import {
  createMemoryBlockStore,
  createMemoryMeshNetwork,
  type MemoryMeshNetwork,
  seededRandom,
} from '@askee/core/testing'
import { HOUR } from '@askee/core/units'
import { createIdentity, type Identity } from '@askee/keys'
import type { Executor } from '@askee/sandbox'
import { openDatabase } from '@askee/store'
import { expect } from 'vitest'
import { RunningTime } from '../../../../core/test/running-time.ts'
import { SimulatedDisk } from '../../../../simulator/src/mesh/disk.ts'
import type { Worker } from '../../../../worker/src/api.ts'
import type { WorkerCredentials } from '../../../../worker/src/components.ts'
import type { WorkerInit } from '../../../../worker/src/init.ts'
import { type Ledger, openLedger } from '../../../../worker/src/ledger.ts'
import { createWorker } from '../../../../worker/src/worker.ts'
import type { CampaignSpec, EngineName, Requester } from '../../../src/api.ts'
import type { TaskModuleInfo } from '../../../src/campaigns/task-module.ts'
import type { RequesterInit } from '../../../src/init.ts'
import { createRequester } from '../../../src/requester.ts'
import { CORRECT_RESULTS_UNTIL_TRUSTED } from '../../support/crowd.ts'
import { createFunctionExecutor, EMPTY_MODULE, honestTask, type TaskFunction } from './function-executor.ts'

/** How long the default executor takes for a task: long enough for every volunteer's offer to arrive first. */
const TASK_DURATION: Milliseconds = 100

export const TEST_PERMISSIONS: ConsentPermissions = {
  resources: { cpuPercentMax: 50, ramMbMax: 256, storageGbMax: 1, bandwidthMbpsMax: 10 },
  tasks: { kinds: ['scientific-compute'], minReputation: 0, maxDurationHours: 1 },
  monitoring: { userActivityYield: true, resourceMonitoring: true, auditLogging: true },
}

export interface ClusterInit {
  /** The requester's block store. */
  readonly blocks?: BlockStore
  /** The time at which the clock starts. */
  readonly start?: number
  /** The virtual time after which the cluster stops and the test fails. Default 2 hours. */
  readonly timeout?: Milliseconds
}

export interface Volunteer {
  readonly id: NodeId
  readonly identity: Identity
  readonly mesh: Mesh
  readonly worker: Worker
  /** The id and token of the volunteer's consent. */
  readonly consent: string
  readonly token: string
  readonly registry: ConsentRegistry
  /** Records which data is stored under which consent. */
  readonly holdings: ConsentInventory
}

/**
 * A requester and volunteers on the in-memory mesh and virtual time, with real keys, consents and journals, and the product's
 * default timeouts. Time passes by itself while a test awaits, so wait with `eventually` or `time.sleep`, never on real time.
 */
export class Cluster {
  /** The clock and timers of all nodes. */
  readonly time: RunningTime
  readonly network: MemoryMeshNetwork
  readonly random = seededRandom(1)
  readonly blocks: BlockStore
  /** The first identity of seed 1, which also signed the campaigns in the released journals. */
  readonly requesterIdentity = createIdentity(this.random)
  readonly topics: ReadonlyMap<TopicName, TopicRules>
  /** How many correct results each node has returned in a row. The counts survive restarts of the requester. */
  readonly #streaks = new Map<NodeId, number>()
  readonly #trusted = new Set<NodeId>()
  readonly #stops: (() => Promise<void>)[] = []

  readonly disk = new SimulatedDisk()
  readonly #timeout: Milliseconds

  constructor({ blocks = createMemoryBlockStore(), start, timeout = 2 * HOUR }: ClusterInit = {}) {
    const time = new RunningTime(start)
    this.time = time
    this.network = createMemoryMeshNetwork({ clock: time, timers: time })
    this.topics = new Map([...createCampaignTopicRules(time), ...createConsentTopicRules(time)])
    this.blocks = blocks
    this.#timeout = timeout
  }

  /** Opens a journal or ledger. A relative path is a file on the simulated disk, which survives restarts. */
  readonly openDatabase: typeof openDatabase = (path, migrations) =>
    path === ':memory:' || isAbsolute(path)
      ? openDatabase(path, migrations)
      : this.disk.openDatabase(path, migrations)

  openLedger(path: string): Ledger {
    return openLedger(path, undefined, this.openDatabase)
  }

  /** Like `expect.poll`, on virtual time. */
  readonly eventually: RunningTime['eventually'] = (probe, timeout) => this.time.eventually(probe, timeout)

  /** Starts a mesh node without a requester or worker. */
  async node(identity: Identity, blocks?: BlockStore, mayFetch?: Worker['mayFetch']): Promise<Mesh> {
    if (this.#stops.length === 0) this.time.after(this.#timeout, () => void this.#timeOut())
    const mesh = this.network.node(identity.id, {
      topics: this.topics,
      ...(blocks && { blocks }),
      ...(mayFetch && { mayFetch }),
    })
    await mesh.start()
    this.#stops.push(() => mesh.stop())
    return mesh
  }

  async requester(
    journal = ':memory:',
    {
      clock = this.time,
      results,
      checkExecutor,
      sleepInhibitor,
      prover,
      meteredModules,
      mayWork,
      ...init
    }: Partial<RequesterInit> & {
      clock?: Clock
      results?: BlockStore
      checkExecutor?: Executor
      prover?: Prover
      meteredModules?: Parameters<typeof createRequester>[0]['meteredModules']
      sleepInhibitor?: { set(isWanted: boolean): void }
      mayWork?: (node: NodeId) => boolean
    } = {},
    wrapMesh: (mesh: Mesh) => Mesh = (mesh) => mesh,
  ): Promise<Requester & { mesh: Mesh }> {
    const mesh = await this.node(this.requesterIdentity, this.blocks, (peer, digest) =>
      requester.mayFetch(peer, digest),
    )
    const { registry, database } = testRegistry(this.requesterIdentity.id, {
      clock: this.time,
      random: this.random,
    })
    const revocations = createRevocationStore({ database, clock: this.time })
    await this.#exchange(mesh, registry, revocations)
    const requester: Requester = createRequester(
      {
        mesh: wrapMesh(mesh),
        identity: this.requesterIdentity,
        ...(mayWork && { mayWork }),
        clock,
        timers: this.time,
        random: this.random,
        logger: silentLogger,
        verifyToken: createTokenVerifier({ clock, revocations }),
        revocations,
        blocks: this.blocks,
        trusted: this.#trusted,
        openDatabase: this.openDatabase,
        ...(results && { results }),
        ...(checkExecutor && { checkExecutor }),
        ...(prover && { prover }),
        ...(meteredModules && { meteredModules }),
        ...(sleepInhibitor && { sleepInhibitor }),
      },
      { journal, admission: 'anyone', ...init },
    )
    requester.onEvent((event) => {
      if (event.type === 'agreed') this.#judge(event.node, (this.#streaks.get(event.node) ?? 0) + 1)
      else if (event.type === 'accused') this.#judge(event.accusation.node, 0)
    })
    await requester.start()
    this.#stops.push(() => requester.stop())
    return Object.assign(requester, { mesh })
  }

  /** Starts a volunteer with a consent for the cluster's requester. */
  async volunteer(
    task: TaskFunction = honestTask,
    options: {
      init?: WorkerInit
      permissions?: ConsentPermissions
      gate?: (gate: ConsentGate) => ConsentGate
      wrapMesh?: (mesh: Mesh) => Mesh
      blocks?: BlockStore
      engine?: EngineName
      /** Replaces the default executor, which computes `task`. */
      executor?: Executor
      prover?: Prover
      /** Whether the volunteer asks its requester for campaigns, like an agent. By default it awaits announcements. */
      asksForCampaigns?: boolean
      onOffer?: (job: unknown, error?: unknown) => void
      isAwaitingWitness?: () => boolean
      /** What the volunteer presents when it asks for campaigns. */
      credentials?: () => Partial<WorkerCredentials>
      /** Whether its node serves only the blocks that the worker allows, like an agent. */
      guardsBlocks?: boolean
    } = {},
  ): Promise<Volunteer> {
    const identity = createIdentity(this.random)
    const blocks = options.blocks ?? createMemoryBlockStore()
    const mesh = await this.node(
      identity,
      blocks,
      options.guardsBlocks ? (peer, digest) => worker.mayFetch(peer, digest) : undefined,
    )
    const { registry, database } = testRegistry(identity.id, { clock: this.time, random: this.random })
    const holdings = createConsentInventory(database)
    await this.#exchange(mesh, registry, createRevocationStore({ database, clock: this.time }))
    const { id: consent, token } = grantForTest(registry, this.requesterIdentity.id, {
      permissions: options.permissions ?? TEST_PERMISSIONS,
      lifetime: 2 * HOUR,
    })
    const worker: Worker = createWorker(
      {
        mesh: options.wrapMesh?.(mesh) ?? mesh,
        identity,
        clock: this.time,
        timers: this.time,
        random: this.random,
        logger: silentLogger,
        executor: options.executor ?? createFunctionExecutor(this.#takingTime(task), options.engine),
        ...(options.prover && { prover: options.prover }),
        consents: options.gate?.(registry) ?? registry,
        ...(options.asksForCampaigns && { hasLiveConsent: (peer: NodeId) => registry.hasLiveConsent(peer) }),
        ...(options.onOffer && { onOffer: options.onOffer }),
        isAwaitingWitness: options.isAwaitingWitness ?? (() => false),
        credentials: () => ({ name: null, secrets: [], certificate: null, ...options.credentials?.() }),
        endings: registry,
        uses: registry,
        holdings,
        blocks,
        openDatabase: this.openDatabase,
      },
      options.init,
    )
    await worker.start()
    this.#stops.push(() => worker.stop())
    return { id: identity.id, identity, mesh, worker, registry, holdings, consent, token }
  }

  #takingTime(task: TaskFunction): TaskFunction {
    return async (request) => (await Promise.all([task(request), this.time.sleep(TASK_DURATION)]))[0]
  }

  #judge(node: NodeId, streak: number): void {
    this.#streaks.set(node, streak)
    if (streak >= CORRECT_RESULTS_UNTIL_TRUSTED) this.#trusted.add(node)
    else this.#trusted.delete(node)
  }

  /** Starts the revocation exchange that every node runs. */
  async #exchange(mesh: Mesh, registry: ConsentRegistry, book: RevocationStore): Promise<void> {
    const statusKey = createIdentity(this.random)
    const exchange = createRevocationExchange({
      mesh,
      statusKey: async () => statusKey,
      clock: this.time,
      timers: this.time,
      logger: silentLogger,
      registry,
      book,
    })
    await exchange.start()
    this.#stops.push(() => exchange.stop())
  }

  async volunteers(count: number, task: TaskFunction = honestTask): Promise<Volunteer[]> {
    const out: Volunteer[] = []
    for (let i = 0; i < count; i++) out.push(await this.volunteer(task))
    return out
  }

  async stop(): Promise<void> {
    for (const stop of this.#stops.splice(0).reverse()) await stop()
    this.time.stop()
    this.disk.erase()
  }

  async #timeOut(): Promise<never> {
    await this.stop()
    throw new Error(`the test was still running after ${this.#timeout} ms of virtual time`)
  }
}

/** Waits for a campaign, which must finish. On virtual time, a stuck campaign soon ends too, at its deadline. */
export async function expectFinished(requester: Requester, id: CampaignId): Promise<void> {
  expect((await requester.wait(id)).state).toBe('finished')
}

/** Describes a module without admitting it. */
export function describeModule(module: Uint8Array = EMPTY_MODULE, deepStack = false): TaskModuleInfo {
  const { byteLength } = module
  return {
    digest: digestOf(module),
    byteLength,
    deepStack,
    memory: null,
    guardedBytes: readMemoryGuardLimit(module),
  }
}

/** A campaign of `count` tasks with distinct inputs. */
export function createCampaignSpec(count: number, spec: Partial<CampaignSpec> = {}): CampaignSpec {
  return {
    // The purpose that test consents allow.
    purpose: 'tests',
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: Array.from({ length: count }, (_, i) => Uint8Array.of(i & 0xff, i >> 8, 7)),
    resources: { fuel: 1_000_000n as Fuel, memoryBytes: 65_536, outputBytes: 1024, wallTime: 5000 },
    f: 1,
    deadline: 600_000,
    minReputation: 0,
    ...spec,
  }
}

/** An application without credentials. */
export const PLAIN_APPLICATION = {
  v: 3,
  name: null,
  invitations: [],
  certificate: null,
  personality: null,
  instance: '',
  isStopped: false,
} as const

/** The version and features of an offer. */
export const OFFER_HEAD = { v: 2, features: [...PROTOCOL_FEATURES, RECENT_RELEASE_FLAG] } as const
