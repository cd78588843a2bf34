import type { Milliseconds } from '@askee/core'
import { DEFAULT_REFEREE_SHARE } from '@askee/requester/machines'
import { connectionLimitOf } from '../shared/connections.ts'
import { simulateGossipDuration } from '../shared/gossip.ts'
import { InvariantChecker } from '../shared/invariant-checker.ts'
import { SimulatedNetwork } from '../shared/network.ts'
import { divideIntoProjects, KILLED_ONE_IN, type MeshInit, tasksPerVolunteer } from '../shared/projects.ts'
import { SeededRandom } from '../shared/random.ts'
import { EventLog } from './log.ts'
import { RequesterGroup } from './requester-group.ts'

const SEEDS = 2 ** 32

/** All nodes of a simulation and the network between them. */
export interface VirtualMesh {
  readonly checker: InvariantChecker
  readonly log: EventLog
  readonly groups: readonly RequesterGroup[]
  /** Returns how long gossip would take to bring a revocation to all online nodes if it were published at `now`. */
  spread(now: Milliseconds): Milliseconds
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
