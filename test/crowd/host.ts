/** A process that hosts many volunteers. `crowd.ts` starts it, and sends the messages `sample` and `finish`. */
import { mkdirSync } from 'node:fs'
import { constants, setPriority } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { digestOfConsentText } from '@askee/consent'
import { type Mesh, silentLogger, systemClock, systemTimers } from '@askee/core'
import { chooseExecutor } from '@askee/sandbox'
import type { CrowdInit, CrowdSample } from './crowd.ts'
import { startLightVolunteer } from './light-volunteer.ts'
import { PretendedCpus } from './pretended-cpus.ts'

/** No peer discovery, DHT service or WebRTC, and rare upkeep. For a large crowd these would take the requester's CPU. */
const MINIMAL_MESH = {
  network: 'local',
  relayClient: 'on',
  dht: 'client',
  minimumPeers: 0,
  keepingPeriod: 30_000,
} as const

const init = JSON.parse(process.argv[2] as string) as CrowdInit
// A light start mostly waits. A whole agent keeps the thread busy.
const pace =
  init.kind === 'whole'
    ? { concurrentStarts: 1, sampleMs: 200, maxUtilization: 0.9 }
    : { concurrentStarts: 4, sampleMs: 50, maxUtilization: 0.9 }
// A real requester does not share its core with its volunteers.
setPriority(constants.priority.PRIORITY_BELOW_NORMAL)
const cpus = new PretendedCpus(init.taskSeconds * 1000)
const meshes: Mesh[] = []

async function startWholeAgent(dataDirectory: string): Promise<Mesh> {
  const network = init.network === 'local' && { network: init.network, listen: ['/ip4/127.0.0.1/tcp/0'] }
  const { mesh, socket } = await startAgent(
    {
      ...DEFAULT_AGENT_INIT,
      ...network,
      dataDirectory,
      localDiscovery: 'off',
      executor: 'portable',
      logLevel: 'silent',
    },
    { executor: (own) => cpus.wrap(own) },
  )
  const client = createControlClient(socket)
  const { id } = await client.join(init.link)
  await client.agree(id, digestOfConsentText((await client.review(id, {})).text))
  return mesh
}

function startLight(directory: string): Promise<Mesh> {
  mkdirSync(directory, { recursive: true })
  const ports = { clock: systemClock, timers: systemTimers, logger: silentLogger }
  const executor = cpus.wrap(chooseExecutor(ports, { policy: 'portable' }))
  return startLightVolunteer(directory, init.link, executor, init.kind === 'minimal' ? MINIMAL_MESH : {})
}

/** Waits until this thread has time to spare. Real volunteers do not delay each other's handshakes until they time out. */
async function spareTime(): Promise<void> {
  for (;;) {
    const before = performance.eventLoopUtilization()
    await sleep(pace.sampleMs)
    if (performance.eventLoopUtilization(before).utilization < pace.maxUtilization) return
  }
}

process.on('disconnect', () => process.exit())
process.on('message', (message) => {
  if (message === 'finish') return cpus.finishTasks()
  const connections = meshes.map((mesh) => mesh.peers().length)
  const { user, system } = process.cpuUsage()
  const sample: CrowdSample = { ...cpus.totals(), connections, cpuTime: (user + system) / 1000 }
  process.send?.(sample)
})
const start = init.kind === 'whole' ? startWholeAgent : startLight
const indices = Array.from({ length: init.count }).keys()
await Promise.all(
  Array.from({ length: pace.concurrentStarts }, async () => {
    for (const index of indices) {
      await spareTime()
      meshes.push(await start(join(init.directory, String(index))))
    }
  }),
)
