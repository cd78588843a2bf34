import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import { personalitySchema } from '@askee/client'
import { type Mesh, type NodeId, silentLogger, systemClock, systemRandom, systemTimers } from '@askee/core'
import { benchmarkSize, createMemoryBlockStore, overrideMethods } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { createLibp2pMesh } from '@askee/network'
import { createFragmentHolder, createFragmentPublisher, FRAGMENT_KINDS } from '@askee/personality/fragments'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'
import { median } from './statistics.ts'

const PROCESSES = benchmarkSize(4, 1)
/** Number of nodes per trial. More trials need more nodes, because each node stores only a few fragments for any one peer. */
const NODES_PER_TRIAL = 5
/**
 * Number of nodes per trial with node failures. It is higher than `NODES_PER_TRIAL`, because each such trial kills three nodes.
 */
const NODES_PER_FAILURE_TRIAL = 20
const CONTENT = { traits: { precision: 0.5, paranoia: 0.5, patience: 0.5, formality: 0.5, creativity: 0.5 } }
const BASE = { clock: systemClock, timers: systemTimers, random: systemRandom, logger: silentLogger }

interface StartedNode {
  readonly id: NodeId
  readonly address: string
}

/** @param peers bootstrap addresses */
async function startNode(peers: readonly string[]): Promise<Mesh> {
  const mesh = createLibp2pMesh(
    { ...BASE, identity: createIdentity(systemRandom), blocks: createMemoryBlockStore() },
    {
      network: 'local',
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mdns: 'off',
      topics: new Map(),
      bootstrap: peers,
    },
  )
  await mesh.start()
  // On a busy machine the first dials may time out; the mesh retries them.
  while (peers.length > 0 && mesh.peers().length === 0) await systemTimers.sleep(50)
  return mesh
}

/**
 * M-11: measures the time to store a fragment on five nodes and to fetch it from another node. Both times are compared with
 * those for an ordinary record in the same DHT.
 * @param count the number of nodes, which run in four processes
 */
export async function measureFragmentStorage(log: ProgressLogger, count: number): Promise<BenchmarkResult[]> {
  log(`M-11: starting ${count} nodes …`)
  const trials = Math.floor(count / NODES_PER_TRIAL)
  const failureTrials = Math.floor(count / NODES_PER_FAILURE_TRIAL)
  const children: ChildProcess[] = []
  const nodes = new Map<NodeId, ChildProcess>()
  const addresses: string[] = []
  const meshes: Mesh[] = []
  try {
    for (let i = 0; i < PROCESSES; i += 1) {
      const child = fork(fileURLToPath(import.meta.url), [
        String(Math.ceil(count / PROCESSES)),
        ...addresses.slice(-20),
      ])
      children.push(child)
      const ended = once(child, 'exit').then(() => Promise.reject(new Error('nodes could not be started')))
      const [started] = (await Promise.race([once(child, 'message'), ended])) as [readonly StartedNode[]]
      for (const { id, address } of started) {
        nodes.set(id, child)
        addresses.push(address)
      }
    }
    for (let i = 0; i < 2; i += 1) meshes.push(await startNode(addresses.slice(i * 10, i * 10 + 10)))
    const [writer, reader] = meshes as [Mesh, Mesh]
    // Lookups fill the DHT's routing tables.
    for (const mesh of meshes) {
      for (let lookups = 0; lookups < 20;) {
        const near = await mesh.closestPeers(systemRandom.bytes(32), 20)
        if (near.length > FRAGMENT_KINDS.core.copies) lookups += 1
        else await systemTimers.sleep(100)
      }
    }
    const kill = async (id: NodeId): Promise<void> => {
      const child = nodes.get(id) as ChildProcess
      child.send(id)
      await once(child, 'message')
    }

    log('M-11: putting and getting …')
    const puts: number[] = []
    const gets: number[] = []
    const recordPuts: number[] = []
    const recordGets: number[] = []
    for (let i = 0; i < trials; i += 1) {
      const stored = await put(writer)
      puts.push(stored.time)
      gets.push(await timed(async () => stored.find(reader)))
      const key = { namespace: 'bench', name: `record-${i}` }
      const value = systemRandom.bytes(400)
      const record = { ...key, value, sequence: 1, expires: systemClock.now() + 3_600_000 }
      recordPuts.push(await timed(() => writer.putRecord(record, { quorum: 1 })))
      recordGets.push(await timed(() => reader.getRecord({ ...key, owner: writer.self })))
    }
    const late = await put(slow(writer))

    log('M-11: killing three of five holders …')
    const found = { three: 0, five: 0 }
    for (let i = 0; i < failureTrials; i += 1) {
      const { holders, find } = await put(writer)
      for (const holder of holders.slice(0, 3)) await kill(holder)
      if ((await find(reader)) !== undefined) found.three += 1
    }
    const all = await put(writer)
    for (const holder of all.holders) await kill(holder)
    if ((await all.find(reader)) !== undefined) found.five += 1
    const shared = { id: 'M-11', better: 'lower', unit: 'ms' } as const
    return [
      {
        ...shared,
        what: `putting a fragment on five of ${count} nodes, median`,
        value: median(puts),
        least: 15,
        aim: 8,
        references: [
          { what: 'a record in the same DHT', value: median(recordPuts) },
          { what: 'Hivemind (literature)', value: 14.9 },
        ],
        control: { what: 'every request 20 ms late', value: late.time },
      },
      {
        ...shared,
        what: `finding it from another of ${count} nodes, median`,
        value: median(gets),
        least: 7,
        aim: 4,
        references: [
          { what: 'a record in the same DHT', value: median(recordGets) },
          { what: 'Hivemind (literature)', value: 6.6 },
        ],
        control: { what: 'every request 20 ms late', value: await timed(() => late.find(slow(reader))) },
      },
      {
        id: 'M-11',
        what: 'fragments found with three of five holders dead',
        value: (100 * found.three) / failureTrials,
        unit: '%',
        least: 100,
        aim: 100,
        better: 'higher',
        references: [],
        control: { what: 'with all five dead', value: 100 * found.five },
      },
    ]
  } finally {
    for (const child of children) child.kill('SIGKILL')
    for (const mesh of meshes) await mesh.stop()
  }
}

async function timed(action: () => Promise<unknown>): Promise<number> {
  const from = performance.now()
  await action()
  return performance.now() - from
}

function slow(mesh: Mesh): Mesh {
  return overrideMethods(mesh, {
    request: async (...args) => {
      await systemTimers.sleep(20)
      return mesh.request(...args)
    },
  })
}

/** Stores the main fragment (kind `core`) of a new personality, and waits until five nodes hold it. */
async function put(mesh: Mesh) {
  const enough = Promise.withResolvers<void>()
  const holders: NodeId[] = []
  const counting = overrideMethods(mesh, {
    request: async (to, protocol, ...rest) => {
      const answer = await mesh.request(to, protocol, ...rest)
      holders.push(to)
      if (holders.length === FRAGMENT_KINDS.core.copies) enough.resolve()
      return answer
    },
  })
  const owner = createIdentity(systemRandom)
  const secret = systemRandom.bytes(32)
  const own = createFragmentPublisher({
    ...BASE,
    mesh: counting,
    owner,
    secret,
    fields: { core: () => CONTENT },
  })
  const time = await timed(async () => {
    await own.start()
    await enough.promise
  })
  // The owner then searches for closer nodes. Stopping before it finishes would miss a holder.
  while (own.placements()[0]?.at === null) await systemTimers.sleep(10)
  await own.stop()
  const find = (from: Mesh) =>
    createFragmentPublisher({ ...BASE, mesh: from, owner, secret, fields: {} }).find(
      'core',
      personalitySchema.pick({ traits: true }),
    )
  return { time, holders, find }
}

/** Runs some of the nodes in this child process, and stops a node when the parent sends its id. */
async function holdFragments(count: number, bootstrap: readonly string[]): Promise<void> {
  const meshes = new Map<string, Mesh>()
  const known = [...bootstrap]
  for (let i = 0; i < count; i += 1) {
    const mesh = await startNode(
      known.length === 0 ? [] : [known[systemRandom.below(known.length)] as string],
    )
    await createFragmentHolder({ ...BASE, mesh, mayKeep: () => true }).start()
    meshes.set(mesh.self, mesh)
    known.push(mesh.addresses()[0] as string)
  }
  process.on('message', (id: string) => {
    void meshes
      .get(id)
      ?.stop()
      .then(() => process.send?.(id))
  })
  process.send?.([...meshes].map(([id, mesh]) => ({ id, address: mesh.addresses()[0] })))
}

if (process.send !== undefined && process.argv[1] === fileURLToPath(import.meta.url)) {
  const [, , count = '0', ...bootstrap] = process.argv
  await holdFragments(Number(count), bootstrap)
}
