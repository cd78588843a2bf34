import { createHash } from 'node:crypto'
import { type Agent, agentPaths, DEFAULT_AGENT_INIT, startAgent } from '@askee/agent'
import { type CampaignId, type Fuel, type NodeId, silentLogger, systemRandom } from '@askee/core'
import { overrideMethods, VirtualTime } from '@askee/core/testing'
import { DAY, HOUR } from '@askee/core/units'
import { openSecrets } from '@askee/data-directory'
import { createLibp2pMesh } from '@askee/network'
import { type Database, openDatabase } from '@askee/store'
import { createTrustStore, TRUST_MIGRATIONS } from '@askee/trust'
import { EMPTY_MODULE } from '../../packages/compute/bench/coordination.ts'
import { taskIdOf } from '../../packages/compute-protocol/src/task-id.ts'
import { applyCoordinatorEvent } from '../../packages/requester/src/coordinator/machine.ts'
import { serializeStateRecords } from '../../packages/requester/src/coordinator/records.ts'
import type { CoordinatorEvent } from '../../packages/requester/src/coordinator/state/events.ts'
import type { StateRecordKey } from '../../packages/requester/src/coordinator/state/types.ts'
import { createJournal } from '../../packages/requester/src/journal/journal.ts'
import { JOURNAL_MIGRATIONS } from '../../packages/requester/src/journal/migrations.ts'

const slotsOf = (index: number): number => 2 ** (index % 3)
const isOffline = (index: number): boolean => index % 10 === 9

/**
 * Starts a real agent that resumes a running campaign with `size` volunteers, of which a tenth is offline. The volunteers are
 * pretended: their offers, tasks and past results are written to the agent's databases, and the mesh reports them as connected.
 * The agent's time stands still, so that they are never missed.
 */
export async function startAgentWithPretendCrowd(
  dataDirectory: string,
  size: number,
): Promise<{ agent: Agent; campaign: CampaignId; nodes: readonly NodeId[] }> {
  // Base58, which the window decodes, has no zero.
  const idOf = (index: number) =>
    `12D3KooW${createHash('sha256').update(`${index}`).digest('hex').slice(0, 44).replaceAll('0', 'z')}`
  const nodes = Array.from({ length: size }, (_, index) => idOf(index) as NodeId)
  const init = {
    ...DEFAULT_AGENT_INIT,
    dataDirectory,
    listen: [],
    bootstrap: [],
    network: 'local',
    localDiscovery: 'off',
    executor: 'portable',
    logLevel: 'silent',
  } as const
  const first = await startAgent(init)
  const campaign = await first.requester.submit({
    purpose: 'A pretended crowd',
    kind: 'scientific-compute',
    module: EMPTY_MODULE,
    inputs: Array.from({ length: Math.ceil(size * 1.5) }, (_, i) => Buffer.from(`${i}`)),
    resources: { fuel: 100n as Fuel, memoryBytes: 65_536, outputBytes: 16, wallTime: HOUR },
    f: 0,
    deadline: DAY,
    minReputation: 0,
  })
  await first.stop()

  const time = new VirtualTime(Date.now())
  const paths = agentPaths(dataDirectory)
  const { sealing, deviceKey } = await openSecrets(init.deviceKey, paths, systemRandom)
  writeOffers(openDatabase(paths.journal, JOURNAL_MIGRATIONS, { ...sealing, late: true }), campaign, nodes)
  await writeHistory(
    openDatabase(paths.trust, TRUST_MIGRATIONS, { ...sealing, late: true }),
    campaign,
    time,
    nodes,
  )
  await deviceKey.close()

  const connected = new Set(nodes.filter((_, index) => !isOffline(index)))
  const createMesh: typeof createLibp2pMesh = (...args) => {
    const mesh = createLibp2pMesh(...args)
    return overrideMethods(mesh, {
      peers: () => [...connected],
      isConnected: (node) => connected.has(node),
      connectionStats: () => ({ ...mesh.connectionStats(), open: connected.size }),
    })
  }
  const agent = await startAgent(init, {}, undefined, {
    clock: time,
    timers: time,
    random: systemRandom,
    createMesh,
  })
  return { agent, campaign, nodes }
}

/** Lets the coordinator register the connected nodes and assign tasks to them. Closes the database. */
function writeOffers(database: Database, campaign: CampaignId, nodes: readonly NodeId[]): void {
  const journal = createJournal(database)
  const state = journal.state(campaign)
  const changes = new Set<StateRecordKey>()
  const apply = (event: CoordinatorEvent): boolean => {
    const step = applyCoordinatorEvent(state, event)
    for (const key of step.changes) changes.add(key)
    return step.effects.length > 0
  }
  const now = Date.now()
  for (const [index, node] of nodes.entries()) {
    if (isOffline(index)) continue
    const consent = { consent: node, consentExpires: now + (index % 50 === 7 ? 30_000 : 30 * DAY) }
    const capacity = { slots: slotsOf(index), queue: slotsOf(index) }
    apply({
      type: 'offered',
      now,
      node,
      operator: node,
      reputation: 0,
      replaces: null,
      ...consent,
      ...capacity,
    })
  }
  for (let round = 0; apply({ type: 'assign', now, entropy: `${round}`.padStart(32, '0') }); round++);
  const records = serializeStateRecords(state, changes)
  journal.append([{ campaign, records, outputs: [], files: [], documents: [], judgements: [] }])
  database.close()
}

/** Records earlier work of each node, and a wrong result of every 200th. Closes the database. */
async function writeHistory(
  database: Database,
  campaign: CampaignId,
  time: VirtualTime,
  nodes: readonly NodeId[],
): Promise<void> {
  const trust = createTrustStore({ database, clock: time, timers: time, logger: silentLogger })
  const now = time.now()
  for (const [index, node] of nodes.entries()) {
    for (let i = 0; i <= index % 14; i++) trust.observe(node, 'right')
    trust.observe(node, index % 4 === 0 ? 'absent' : 'finished')
  }
  for (const node of nodes.filter((_, index) => index % 200 === 199))
    trust.accuse(node, { offence: 'wrong-result', task: taskIdOf(campaign, 0), judges: [], isRefereed: true })
  const records = nodes.map((node, index) => {
    const lastSeen = now - (index % 97) * HOUR
    const consent = { consent: node, consentEnds: now + 30 * DAY }
    const taskTime = slotsOf(index) * ((index * 7919) % 100_003) * 1000
    return { node, slots: slotsOf(index), ...consent, taskTime, lastActive: lastSeen, lastSeen }
  })
  trust.volunteers.write(records, [])
  await trust.stop()
  database.close()
}
