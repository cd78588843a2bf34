import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createCampaignTopicRules } from '@askee/compute-protocol/topic'
import {
  type ConsentGate,
  type ConsentPermissions,
  createConsentInventory,
  type TokenVerifier,
} from '@askee/consent'
import { testRegistry } from '@askee/consent/testing'
import {
  type BlockStore,
  type Fuel,
  type Mesh,
  silentLogger,
  systemClock,
  systemRandom,
  systemTimers,
  type TopicName,
  type TopicRules,
} from '@askee/core'
import { createMemoryBlockStore, createMemoryMeshNetwork } from '@askee/core/testing'
import { createIdentity, type Identity } from '@askee/keys'
import { createRequester } from '@askee/requester'
import type { Executor, RunningTaskHandle } from '@askee/sandbox'
import { createWorker } from '@askee/worker'

/** The smallest valid module: one page of memory and an empty `run`. */
export const EMPTY_MODULE = new Uint8Array(
  Buffer.from(
    '0061736d0100000001040160000003020100050401010101071002066d656d6f7279020003' + '72756e00000a040102000b',
    'hex',
  ),
)

/** The fuel that a real sandbox charges for {@link EMPTY_MODULE}. */
const EMPTY_MODULE_FUEL = 66n as Fuel

/**
 * An executor that completes every task at once, so that only the cost of coordination is measured. It returns the correct
 * result of {@link EMPTY_MODULE}, because the referee would accuse a node that returned any other result.
 */
export function createNullExecutor(): Executor {
  const completed: RunningTaskHandle['outcome'] = Promise.resolve({
    kind: 'completed',
    result: { output: new Uint8Array(), trap: null, fuel: EMPTY_MODULE_FUEL },
  })
  const execution: RunningTaskHandle = {
    outcome: completed,
    freeze: async () => {},
    thaw: async () => {},
    kill: async () => {},
    checkpoint: async () => {},
    usage: async () => ({ cpuTime: 0, wallTime: 0, frozenTime: 0, peakMemoryBytes: 0 }),
  }
  return {
    start: async () => {},
    stop: async () => {},
    describe: () => ({ name: 'null', engine: 'v8', engineVersion: '0', tier: 'process', layers: [] }),
    execute: async () => execution,
  }
}

const FAR = Number.MAX_SAFE_INTEGER
/**
 * Id of the benchmark's consent, which allows everything. Verifying its token is skipped: that is done per offer, not per task.
 */
const CONSENT_ID = '0'.repeat(32)
const PERMISSIONS: ConsentPermissions = {
  resources: { cpuPercentMax: 100, ramMbMax: 1024, storageGbMax: 1, bandwidthMbpsMax: 1000 },
  tasks: { kinds: ['scientific-compute'], minReputation: 0, maxDurationHours: 48 },
  monitoring: { userActivityYield: true, resourceMonitoring: true, auditLogging: true },
}
const openGate: ConsentGate = {
  covering: () => ({ claims: claimsOf('', ''), token: 'x.y.z', conduct: 'kept' }),
  check: () => PERMISSIONS,
  hasEnded: () => false,
  limitsOf: () => ({
    consent: CONSENT_ID,
    requester: '' as Identity['id'],
    tokens: [CONSENT_ID],
    clauses: ['saved-states', 'shared-data', 'program'],
    storageBytes: 1e9,
    bytesPerSecond: 125e6,
  }),
}
const openVerifier: TokenVerifier = async (_token, { subject, audience }) => claimsOf(subject, audience)

function claimsOf(subject: string, audience: string): Awaited<ReturnType<TokenVerifier>> {
  return {
    id: CONSENT_ID,
    issuer: subject as Identity['id'],
    subject: subject as Identity['id'],
    audience: audience as Identity['id'],
    issuedAt: 0,
    notBefore: 0,
    expires: FAR,
    permissions: PERMISSIONS,
    purposes: ['bench'],
    data: ['task'],
    textDigest: '0'.repeat(64),
    manifest: '0'.repeat(64),
    renewOf: null,
    maxRenewals: 0,
    holder: subject as Identity['id'],
    epoch: 0,
    status: { list: 'bench', index: 0 },
    revocation: '0'.repeat(64),
    parents: [],
    ancestors: [],
    grantor: subject as Identity['id'],
  }
}

export interface MeshFactory {
  /** Creates and starts a mesh node that is connected to all nodes created before it. */
  create(identity: Identity, topics: ReadonlyMap<TopicName, TopicRules>, blocks: BlockStore): Promise<Mesh>
}

export interface CoordinationBenchmarkResult {
  readonly tasks: number
  readonly seconds: number
  /** Verified results per second, with three replicas each. */
  readonly tasksPerSecond: number
  /** Verified results per CPU second of this process, with all its threads. */
  readonly tasksPerCpuSecond: number
}

/**
 * Measures the time from submission to the last decision for `tasks` empty tasks on three workers with f = 1 (M-1). The
 * journal is on disk with full synchronization, and every commitment and receipt is signed and verified.
 * @param connectWorkers starts the workers, and returns a function that stops them. By default they share this process
 */
export async function measureCoordination(
  factory: MeshFactory,
  tasks: number,
  connectWorkers: (requester: Mesh) => Promise<() => Promise<void>> = () => startWorkers(factory),
): Promise<CoordinationBenchmarkResult> {
  const directory = await mkdtemp(join(tmpdir(), 'askee-bench-'))
  const topics = createCampaignTopicRules(systemClock)
  const common = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }
  const stops: (() => Promise<void>)[] = []
  try {
    const identity = createIdentity(systemRandom)
    const blocks = createMemoryBlockStore()
    const mesh = await factory.create(identity, topics, blocks)
    stops.push(() => mesh.stop())
    const requester = createRequester(
      { ...common, mesh, identity, blocks, verifyToken: openVerifier },
      { journal: join(directory, 'journal.db'), admission: 'anyone' },
    )
    await requester.start()
    stops.push(() => requester.stop())
    stops.push(await connectWorkers(mesh))
    const cpuBefore = process.cpuUsage()
    const started = performance.now()
    const id = await requester.submit({
      purpose: 'bench',
      kind: 'scientific-compute',
      module: EMPTY_MODULE,
      inputs: Array.from({ length: tasks }, (_, i) => Uint8Array.of(i, i >> 8, i >> 16)),
      resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 0, wallTime: 10_000 },
      f: 1,
      deadline: 600_000,
      minReputation: 0,
    })
    const report = await requester.wait(id)
    const seconds = (performance.now() - started) / 1000
    const { user, system } = process.cpuUsage(cpuBefore)
    const accepted = report.tasks.filter(({ state }) => state === 'accepted').length
    if (accepted !== tasks) throw new Error(`expected ${tasks} accepted tasks, got ${accepted}`)
    return {
      tasks,
      seconds,
      tasksPerSecond: tasks / seconds,
      tasksPerCpuSecond: (1e6 * tasks) / (user + system),
    }
  } finally {
    for (const stop of stops.reverse()) await stop()
    await rm(directory, { recursive: true })
  }
}

/** Starts three workers in this process, and returns a function that stops them. */
export async function startWorkers(factory: MeshFactory): Promise<() => Promise<void>> {
  const topics = createCampaignTopicRules(systemClock)
  const stops: (() => Promise<void>)[] = []
  for (let i = 0; i < 3; i++) stops.push(...(await startWorker(factory, topics)))
  return async () => {
    for (const stop of stops.reverse()) await stop()
  }
}

async function startWorker(
  factory: MeshFactory,
  topics: ReadonlyMap<TopicName, TopicRules>,
): Promise<(() => Promise<void>)[]> {
  const identity = createIdentity(systemRandom)
  const blocks = createMemoryBlockStore()
  const mesh = await factory.create(identity, topics, blocks)
  const { registry, database } = testRegistry(identity.id)
  const worker = createWorker(
    {
      mesh,
      identity,
      clock: systemClock,
      timers: systemTimers,
      random: systemRandom,
      logger: silentLogger,
      executor: createNullExecutor(),
      consents: openGate,
      endings: registry,
      uses: { used: () => undefined },
      holdings: createConsentInventory(database),
      blocks,
    },
    { slots: 4 },
  )
  await worker.start()
  return [() => mesh.stop(), () => worker.stop()]
}

/** Creates in-memory meshes in this process. */
export function createMemoryMeshFactory(): MeshFactory {
  const network = createMemoryMeshNetwork()
  return {
    async create(identity, topics, blocks) {
      const mesh = network.node(identity.id, { topics, blocks })
      await mesh.start()
      return mesh
    },
  }
}

if (import.meta.main) {
  for (const tasks of [500, 5000]) {
    const { seconds, tasksPerSecond } = await measureCoordination(createMemoryMeshFactory(), tasks)
    console.log(`${tasks} tasks in ${seconds.toFixed(2)} s: ${tasksPerSecond.toFixed(0)} verified tasks/s`)
  }
}
