import type { AssuranceMode } from '@askee/compute'
import { DEFAULT_REFEREE_SHARE } from '@askee/compute/machines'
import { type Milliseconds, shuffled } from '@askee/core'
import { connectionLimitOf } from '../shared/connections.ts'
import type { FaultKind } from '../shared/fault-kinds.ts'
import { simulateGossipDuration } from '../shared/gossip.ts'
import { InvariantChecker } from '../shared/invariant-checker.ts'
import type { LongTasksInit } from '../shared/long-tasks.ts'
import { SimulatedNetwork } from '../shared/network.ts'
import { SeededRandom } from '../shared/random.ts'
import { EventLog } from './log.ts'
import { RequesterGroup } from './requester-group.ts'

export interface MeshInit {
  /** Number of volunteers. */
  readonly nodes: number
  /** Number of projects, among which the volunteers are divided evenly. Default: one for every 20 volunteers. */
  readonly requesters?: number
  /** Each requester's connection limit. Default: that of an agent with 16 GiB of memory. */
  readonly maxConnections?: number
  /** The number of faulty volunteers, and their kinds of fault. */
  readonly faulty: number
  readonly faults: readonly FaultKind[]
  readonly f: number
  readonly assurance: AssuranceMode
  /** Whether requesters settle disagreements by running tasks themselves. Default true. */
  readonly referee?: boolean
  /** The referee's share of the computations, in percent. Default 3. */
  readonly refereeBudget?: number
  readonly seed: number
  /** Virtual time until fault injection stops. */
  readonly span: Milliseconds
  /** Simulates long tasks with checkpoints. Without this, tasks take about two minutes. */
  readonly longTasks?: LongTasksInit
  /** In the light model, whether volunteers have the feature `work-buffer`, and requesters rebalance. Default false. */
  readonly hasBuffers?: boolean
}

/** Default number of volunteers per requester. */
const GROUP_SIZE = 20
/** One in this many requesters keeps a journal and is killed at random. */
export const KILLED_ONE_IN = 8
const SEEDS = 2 ** 32
/**
 * For every 20 minutes that a run simulates, each campaign gets one task per volunteer, so several campaigns finish in a run.
 * `MAX_TASKS_EACH` caps the tasks per volunteer, so that a campaign lasts at most an hour or two.
 */
const PERIOD_PER_TASK: Milliseconds = 1_200_000
const MAX_TASKS_EACH = 10

/** All nodes of a simulation and the network between them. */
export interface VirtualMesh {
  readonly checker: InvariantChecker
  readonly log: EventLog
  readonly groups: readonly RequesterGroup[]
  /** Returns how long gossip would take to bring a revocation to all online nodes if it were published at `now`. */
  spread(now: Milliseconds): Milliseconds
}

/** Returns the fault of each volunteer of each project, or null for an honest one. */
export function divideIntoProjects<Fault>(
  init: Pick<MeshInit, 'nodes' | 'requesters' | 'faulty'> & { readonly faults: readonly Fault[] },
  random: SeededRandom,
): (Fault | null)[][] {
  const { nodes, faulty, faults, requesters = Math.ceil(nodes / GROUP_SIZE) } = init
  const isFaulty = Array.from({ length: nodes }, (_, i) => i < faulty)
  let given = 0
  const all = shuffled(isFaulty, random).map((is) => (is ? (faults[given++ % faults.length] ?? null) : null))
  const startOf = (i: number): number =>
    init.requesters === undefined ? i * GROUP_SIZE : Math.floor((i * nodes) / requesters)
  return Array.from({ length: requesters }, (_, i) => all.slice(startOf(i), startOf(i + 1)))
}

/** The number of tasks in each campaign, for each volunteer. */
export function tasksPerVolunteer({ longTasks, span }: Pick<MeshInit, 'longTasks' | 'span'>): number {
  return longTasks ? 1 : Math.min(MAX_TASKS_EACH, Math.ceil(span / PERIOD_PER_TASK))
}

export function createVirtualMesh(init: MeshInit): VirtualMesh {
  const { f, assurance, seed, span: faultsEnd, longTasks, refereeBudget } = init
  const share = refereeBudget === undefined ? DEFAULT_REFEREE_SHARE : refereeBudget / 100
  const refereeShare = init.referee === false ? null : share
  const random = new SeededRandom(seed)
  const checker = new InvariantChecker(f, assurance, 0.75 * faultsEnd)
  const log = new EventLog()
  const network = new SimulatedNetwork(random, faultsEnd)
  const projects = divideIntoProjects(init, random)
  const tasksEach = tasksPerVolunteer(init)
  const massRevocationAt = faultsEnd * (0.4 + 0.2 * random.unit())
  const settings = { f, assurance, refereeShare, tasksEach, faultsEnd, massRevocationAt, longTasks }
  const { hasBuffers = false } = init
  const maxConnections = connectionLimitOf(init.maxConnections)
  let nextIndex = 0
  const groups = projects.map((faults, i) => {
    const first = nextIndex
    nextIndex += faults.length + 1
    const group = {
      first,
      faults,
      seed: random.below(SEEDS),
      hasJournal: i % KILLED_ONE_IN === 0,
    }
    return new RequesterGroup({ ...settings, ...group, hasBuffers, maxConnections, checker, log, network })
  })
  const spread = (now: Milliseconds): Milliseconds => {
    const present = groups.flatMap(({ volunteers }) => volunteers.filter(({ isOn }) => isOn))
    const regions = Uint8Array.from(present, ({ region }) => region)
    return regions.length === 0 ? 0 : simulateGossipDuration(regions, network, random, now)
  }
  return { checker, log, groups, spread }
}
