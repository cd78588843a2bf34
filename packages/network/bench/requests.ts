import { fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import {
  type NodeId,
  type ProtocolName,
  silentLogger,
  systemClock,
  systemRandom,
  systemTimers,
} from '@askee/core'
import { benchmarkSize, createMemoryBlockStore } from '@askee/core/testing'
import { createIdentity } from '@askee/keys'
import { createLibp2pMesh, type Libp2pMesh } from '@askee/network'

const ECHO: ProtocolName = '/askee/bench/echo/1'
const BODY_BYTES = 200

export interface RequestBenchmarkResult {
  /** Number of server processes. The client runs in an additional process. */
  readonly processes: number
  /** Throughput at each concurrency level, summed over all peers. */
  readonly perSecond: readonly {
    readonly concurrency: number
    readonly requestsPerSecond: number
    /** Client CPU time per request, in ms. Unlike requests per second, this figure is stable on a busy machine. */
    readonly askerCpuMs: number
  }[]
  /** Median duration of a dial, including its handshake, in ms. */
  readonly dialMs: number
  /** Median round-trip time of a single request, in ms. */
  readonly roundTripMs: number
  /** Duration of `start`, including the import of libp2p, in ms. */
  readonly startMs: number
  /** Resident memory of a process with one idle node and one connection, in MB. */
  readonly idleMegabytes: number
  /** CPU use of an idle node over twenty seconds, as a fraction of one core. */
  readonly idleCpu: number
}

function node(): Libp2pMesh {
  return createLibp2pMesh(
    {
      identity: createIdentity(systemRandom),
      blocks: createMemoryBlockStore(),
      clock: systemClock,
      timers: systemTimers,
      random: systemRandom,
      logger: silentLogger,
    },
    {
      network: 'local',
      listen: ['/ip4/127.0.0.1/tcp/0'],
      mdns: 'off',
      topics: new Map(),
      minimumPeers: 0,
    },
  )
}

/** Measures requests per second between this process and `processes` servers over TCP loopback. */
export async function benchmarkRequests(
  processes = benchmarkSize(7, 1),
  requests = benchmarkSize(10_000, 10),
): Promise<RequestBenchmarkResult> {
  const before = performance.now()
  const asker = node()
  await asker.start()
  const startMs = performance.now() - before
  const children = Array.from({ length: processes }, () => fork(fileURLToPath(import.meta.url), ['answer']))
  try {
    const addresses = await Promise.all(
      children.map(async (child) => (await once(child, 'message'))[0] as string),
    )
    const dials: number[] = []
    const peers: NodeId[] = []
    for (const address of addresses) {
      const from = performance.now()
      peers.push(await asker.dial(address))
      dials.push(performance.now() - from)
    }
    const ask = (i: number): Promise<Uint8Array> =>
      asker.request(peers[i % peers.length] as NodeId, ECHO, new Uint8Array(BODY_BYTES))
    for (let i = 0; i < benchmarkSize(500, 2); i++) await ask(i)
    const trips: number[] = []
    for (let i = 0; i < benchmarkSize(500, 2); i++) {
      const from = performance.now()
      await ask(i)
      trips.push(performance.now() - from)
    }
    const perSecond: RequestBenchmarkResult['perSecond'][number][] = []
    for (const concurrency of [1, 8, 64]) {
      let next = 0
      const cpu = process.cpuUsage()
      const from = performance.now()
      await Promise.all(
        Array.from({ length: concurrency }, async () => {
          while (next < requests) await ask(next++)
        }),
      )
      const requestsPerSecond = Math.round((requests / (performance.now() - from)) * 1000)
      const { user, system } = process.cpuUsage(cpu)
      perSecond.push({ concurrency, requestsPerSecond, askerCpuMs: (user + system) / 1000 / requests })
    }
    const idle = await idleNode(asker.addresses()[0] as string)
    return { processes, perSecond, dialMs: median(dials), roundTripMs: median(trips), startMs, ...idle }
  } finally {
    for (const child of children) child.kill()
    await asker.stop()
  }
}

/** Measures a child process that connects to `address` and then idles for half a minute. */
async function idleNode(address: string): Promise<{ idleMegabytes: number; idleCpu: number }> {
  const child = fork(fileURLToPath(import.meta.url), ['idle', address])
  const [result] = await once(child, 'message')
  child.kill()
  return result as { idleMegabytes: number; idleCpu: number }
}

function median(values: number[]): number {
  return [...values].sort((a, b) => a - b)[values.length >> 1] as number
}

async function answer(): Promise<void> {
  const mesh = node()
  await mesh.start()
  const limits = {
    maxRequestBytes: 1000,
    maxResponseBytes: 1000,
    ratePerSecond: 1e6,
    burst: 1e6,
    concurrency: 1e6,
  }
  mesh.handle(ECHO, limits, async ({ body }) => body)
  process.send?.(mesh.addresses()[0])
}

async function idle(address: string): Promise<void> {
  const mesh = node()
  await mesh.start()
  await mesh.dial(address)
  await systemTimers.sleep(benchmarkSize(10_000, 1))
  const cpu = process.cpuUsage()
  await systemTimers.sleep(benchmarkSize(20_000, 1))
  const { user, system } = process.cpuUsage(cpu)
  process.send?.({ idleMegabytes: process.memoryUsage().rss / 1e6, idleCpu: (user + system) / 20e6 })
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [role, address] = process.argv.slice(2)
  if (role === 'answer') await answer()
  else if (role === 'idle') await idle(address as string)
  else process.stdout.write(`${JSON.stringify(await benchmarkRequests(), undefined, 2)}\n`)
}
