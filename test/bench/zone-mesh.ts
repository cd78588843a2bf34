import { getOrInsert, type Milliseconds, type NodeId, silentLogger } from '@askee/core'
import { MemoryMeshNode } from '@askee/core/testing'
import { DAY, GIB, HOUR, MINUTE, SECOND } from '@askee/core/units'
import { createIdentity, type Identity } from '@askee/keys'
import { type Database, openDatabase, TRUST_MIGRATIONS } from '@askee/store'
import { createNoticeExchange, createNoticeTopicRules, createTrustStore } from '@askee/trust'
import type { Cheat } from '../../packages/simulator/src/mesh/cheating.ts'
import { type JobInit, SimulatedRequester } from '../../packages/simulator/src/mesh/requester.ts'
import { SimulatedVolunteer } from '../../packages/simulator/src/mesh/volunteer.ts'
import { World } from '../../packages/simulator/src/mesh/world.ts'
import { NOTICES_TOPIC } from '../../packages/trust/src/notices/exchange.ts'
import { signNotice } from '../../packages/trust/src/notices/notice.ts'

const HOP_DELAY: Milliseconds = 50
/** Each new node links to this many earlier ones, which gives gossipsub's six mesh peers on average. */
const LINKS = 3

export type ZoneAgent = Awaited<ReturnType<ZoneMesh['addAgent']>>

export interface Participant {
  readonly identity: Identity
  readonly cheats: readonly Cheat[]
}

/**
 * Runs the product's requester, worker, trust store and notice exchange on virtual time. The sandbox and the transport are
 * models: a gossip message takes `HOP_DELAY` for each hop of the shortest path in a random graph.
 */
export class ZoneMesh {
  readonly world: World
  /** Set to false to drop all notices and requests for them. */
  isGossiping = true
  readonly #nodes = new Map<NodeId, MemoryMeshNode>()
  readonly #links = new Map<NodeId, NodeId[]>()
  readonly #hops = new Map<NodeId, Map<NodeId, number>>()
  readonly #databases: Database[] = []
  #nextTask = 0

  constructor(seed: number) {
    this.world = new World({ seed, tick: MINUTE })
  }

  createParticipant(...cheats: Cheat[]): Participant {
    return { identity: createIdentity(this.world.random), cheats }
  }

  async addAgent(identity = createIdentity(this.world.random)) {
    const { time, random } = this.world
    const ports = { clock: time, timers: time, logger: silentLogger }
    const earlier = [...this.#nodes.keys()]
    const peers = earlier.slice(0, LINKS).map(() => random.pick(earlier))
    this.#links.set(identity.id, peers)
    for (const peer of peers) this.#links.get(peer)?.push(identity.id)
    this.#hops.clear()
    const mesh = new MemoryMeshNode(
      identity.id,
      { topics: createNoticeTopicRules(time) },
      {
        ...ports,
        reachable: (from) => [...this.#nodes.values()].filter(({ self }) => self !== from),
        find: (_, to) => this.#nodes.get(to),
        send: (from, to, kind, arrive) => {
          if (this.isGossiping)
            time.after(HOP_DELAY * (kind === 'gossip' ? this.#countHops(from, to) : 1), arrive)
        },
        changed() {},
      },
    )
    mesh.peers = () => peers
    this.#nodes.set(identity.id, mesh)
    const database = openDatabase(':memory:', TRUST_MIGRATIONS)
    this.#databases.push(database)
    const trust = createTrustStore({ ...ports, database })
    const notices = createNoticeExchange({ ...ports, mesh, identity, trust, fleet: () => [] })
    for (const part of [mesh, trust, notices]) await part.start()
    const accuse = (nodes: readonly NodeId[]): Promise<void> => {
      const claim = { zone: 'isolated', until: time.now() + 28 * DAY, hasProof: false } as const
      const entries = nodes.map((node) => ({ node, ...claim }))
      return mesh.publish(NOTICES_TOPIC, signNotice(identity, time.now(), entries))
    }
    return { identity, trust, notices, accuse }
  }

  /** Runs a campaign of one-minute tasks with the defaults of `askee run`. All volunteers allow reports. */
  async runCampaign(
    { identity, trust }: ZoneAgent,
    volunteers: readonly Participant[],
    count: number,
    options: Partial<JobInit> = {},
  ) {
    const { world } = this
    const requester = Object.assign(new SimulatedRequester(world, undefined, trust), { identity })
    const machines = volunteers.map(({ identity, cheats }, i) => {
      trust.reports.agree(identity.id, {
        consent: `c${i}`,
        expires: world.time.now() + 30 * DAY,
        allowsNotices: true,
      })
      return Object.assign(new SimulatedVolunteer(requester, `v${i}`, { slots: 1, cheats }), { identity })
    })
    /** When each node committed to each of its results. */
    const answers = new Map<NodeId, Milliseconds[]>()
    requester.events.add((event) => {
      if (event.type === 'committed') getOrInsert(answers, event.node, () => []).push(world.elapsed)
    })
    for (const machine of [requester, ...machines]) machine.switchOn()
    await world.advance(10 * SECOND)
    const task = { cpuTime: MINUTE, memoryBytes: GIB / 4, crashes: false }
    const tasks = Array.from({ length: count }, () => ({ ...task, id: this.#nextTask++ }))
    const job = requester.submit({ tasks, timeLimit: HOUR, f: 1, assurance: 'audited', ...options })
    await world.advance(DAY, () => job.end !== undefined)
    for (const machine of [requester, ...machines]) machine.dispose()
    if (job.end === undefined) throw new Error(world.violation?.message ?? 'the campaign did not end')
    await world.advance(10 * SECOND)
    return { ...job.end, answers, replicas: [...answers.values()].flat().length / count }
  }

  close(): void {
    for (const database of this.#databases) database.close()
  }

  #countHops(from: NodeId, to: NodeId): number {
    const search = (): Map<NodeId, number> => {
      const hops = new Map([[from, 0]])
      for (const [node, distance] of hops)
        for (const peer of this.#links.get(node) ?? []) if (!hops.has(peer)) hops.set(peer, distance + 1)
      return hops
    }
    return getOrInsert(this.#hops, from, search).get(to) as number
  }
}
