import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DEFAULT_AGENT_INIT } from '@askee/agent'
import { createControlClient } from '@askee/client'
import { type CampaignId, type NodeId, silentLogger, systemRandom, type TaskId } from '@askee/core'
import { benchmarkSize, VirtualTime } from '@askee/core/testing'
import { MINUTE, SECOND } from '@askee/core/units'
import { agentPaths, openSecrets } from '@askee/data-directory'
import { createTrustObserver, type VolunteerLoad } from '@askee/requester'
import { openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createTrustStore } from '@askee/trust'
import { createVolunteerRoster } from '../../apps/agent/src/features/volunteers/roster.ts'
import { startAgentWithPretendCrowd } from '../fixtures/pretend-crowd.ts'
import type { BenchmarkResult, ProgressLogger } from './measure.ts'

const VOLUNTEERS = benchmarkSize(10_000, 100)
const ROUNDS = benchmarkSize(5, 1)

interface Cost {
  readonly cpuMs: number
  readonly kilobytes: number
}

/**
 * NET-7: the cost of the requests behind `askee volunteers`, `status`, `trust`, `jobs` and their screens, with 10,000
 * volunteers. The agent, its control socket and the client are real, and share this process. The volunteers are pretended.
 */
export async function measureCrowdViews(log: ProgressLogger): Promise<BenchmarkResult[]> {
  log(`NET-7: listing ${VOLUNTEERS} volunteers …`)
  const directory = mkdtempSync(join(tmpdir(), 'askee-crowd-views-'))
  const { agent, campaign, nodes } = await startAgentWithPretendCrowd(directory, VOLUNTEERS)
  try {
    const client = createControlClient(agent.socket)
    const part = nodes[0]?.slice(-8) ?? ''
    const requests: Record<string, () => Promise<unknown>> = {
      volunteers: () => client.volunteers(),
      'volunteers SEARCH': () => client.volunteers({ search: part }),
      status: () => client.status(undefined, 0),
      trust: () => client.trustSummary(),
      'trust show': () => client.trustHistory(part),
      campaigns: () => client.campaigns(),
      'campaign screen': () => client.campaignTasks(campaign, { limit: 10 }),
    }
    const costs: (Cost & { readonly name: string })[] = []
    for (const [name, request] of Object.entries(requests)) costs.push({ name, ...(await costOf(request)) })
    const control = await costOf(async () => [
      await client.volunteers({ limit: VOLUNTEERS }),
      await client.trust(),
      await client.status(),
      await client.overview(campaign),
    ])
    const worst = (figure: keyof Cost) => ({
      id: 'NET-7',
      value: Math.max(...costs.map((cost) => cost[figure])),
      better: 'lower' as const,
      references: costs.map((cost) => ({ what: cost.name, value: cost[figure] })),
      control: { what: 'complete lists', value: control[figure] },
    })
    return [
      {
        ...worst('cpuMs'),
        what: 'CPU time of the slowest view of 10,000 volunteers',
        unit: 'ms',
        least: 200,
        aim: 100,
      },
      { ...worst('kilobytes'), what: 'size of the largest view', unit: 'kB', least: 200, aim: 100 },
    ]
  } finally {
    await agent.stop()
    rmSync(directory, { recursive: true, force: true })
  }
}

/** The median CPU time of a request, and the size of its response as JSON. */
async function costOf(request: () => Promise<unknown>): Promise<Cost> {
  const kilobytes = JSON.stringify(await request()).length / 1000
  const times: number[] = []
  for (let round = 0; round < ROUNDS; round++) {
    const before = process.cpuUsage()
    await request()
    const { user, system } = process.cpuUsage(before)
    times.push((user + system) / 1000)
  }
  return { cpuMs: times.sort((a, b) => a - b)[ROUNDS >> 1] ?? 0, kilobytes }
}

/** NET-7: the cost of a finished task in the trust store and the roster, including their writes to an encrypted database. */
export async function measureCrowdRecords(log: ProgressLogger): Promise<BenchmarkResult> {
  log(`NET-7: recording the work of ${VOLUNTEERS} volunteers …`)
  return {
    id: 'NET-7',
    what: 'CPU time to record a task in trust and roster, among 10,000 volunteers',
    value: await costPerTask(VOLUNTEERS, 3),
    unit: 'ms',
    least: 0.5,
    aim: 0.2,
    better: 'lower',
    references: [{ what: 'among 1,000', value: await costPerTask(VOLUNTEERS / 10, 30) }],
    control: {
      what: 'all trust records read for each task, among 500',
      value: await costPerTask(VOLUNTEERS / 20, 1, true),
    },
  }
}

/** Lets each of `size` volunteers finish one task a minute, in virtual time. */
async function costPerTask(size: number, minutes: number, readsAll = false): Promise<number> {
  const directory = mkdtempSync(join(tmpdir(), 'askee-crowd-records-'))
  const paths = agentPaths(directory)
  const { sealing, deviceKey } = await openSecrets(DEFAULT_AGENT_INIT.deviceKey, paths, systemRandom)
  const database = openDatabase(paths.trust, TRUST_MIGRATIONS, { ...sealing, late: true })
  const time = new VirtualTime()
  const ports = { clock: time, timers: time, logger: silentLogger }
  const trust = createTrustStore({ database, ...ports })
  const observe = createTrustObserver(trust, time)
  const unsubscribe = (): void => {}
  let report = (_load: VolunteerLoad): void => {}
  const roster = createVolunteerRoster({
    ...ports,
    table: trust.volunteers,
    requester: {
      onVolunteerLoad(listener) {
        report = listener
        return unsubscribe
      },
    },
    mesh: { isConnected: () => true, onPeer: () => unsubscribe },
    revocations: { onRevoked: () => unsubscribe },
  })
  await roster.start()
  const campaign = 'campaign' as CampaignId
  const before = process.cpuUsage()
  for (let task = 0; task < size * minutes; task++) {
    const node = `${((task % size) * 7919) % size}`.padStart(52, '0') as NodeId
    report({ campaign, node, slots: 1, tasks: 1, consent: node, consentExpires: 0 })
    observe({ type: 'committed', campaign, node, task: `${campaign}/${task}` as TaskId })
    observe({ type: 'agreed', campaign, node })
    if (readsAll) trust.list()
    if (task % Math.round((size * SECOND) / MINUTE) === 0) await time.advance(SECOND)
  }
  await Promise.all([roster.stop(), trust.stop()])
  const { user, system } = process.cpuUsage(before)
  database.close()
  await deviceKey.close()
  rmSync(directory, { recursive: true, force: true })
  return (user + system) / 1000 / (size * minutes)
}
