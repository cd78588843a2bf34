/** Ranks the nodes that passed the filters. The node with the lowest weighted sum gets the replica. */

import type { NamedRule } from '../leases/eligibility.ts'
import { isCredible, isOwnNode } from '../state/credibility.ts'
import type { NodeRecord } from '../state/state.ts'
import { NO_RULES, type Pool } from './round.ts'

/** The replica that needs a node. */
interface Replica {
  readonly pool: Pool
  /** The nodes that have the task's other replicas. */
  readonly holders: readonly NodeRecord[]
  readonly isFirst: boolean
  /** Whether it replaces a late or absent replica. */
  readonly isBackup: boolean
  /** Whether the task has too few replicas for a quorum of volunteers. */
  readonly isAlone: boolean
  /** The speed of the fastest candidate. */
  readonly topSpeed: number
  /** Undefined if past performance is ignored. */
  readonly route: Pool['route']
}

type Cost = (node: NodeRecord) => number

interface Score extends NamedRule {
  readonly weight: number
  /** Returns each node's cost from 0 to 1, or false if the score does not apply to this replica. */
  prepare(replica: Replica): Cost | false
}

/** The first two scores guard against collusion, and so have the largest weights. */
export const PLACEMENT_SCORES: readonly Score[] = [
  {
    name: 'same-operator',
    weight: 8,
    description: "The computer's operator already has a replica of the task.",
    prepare: ({ holders }) =>
      holders.length > 0 && ((node) => Number(holders.some(({ operator }) => operator === node.operator))),
  },
  {
    name: 'both-unknown',
    weight: 4,
    description:
      'The computer is unknown, and so is one with another replica. One person may control all unknown computers.',
    prepare: ({ holders, pool }) => holders.some(pool.isUnknown) && ((node) => Number(pool.isUnknown(node))),
  },
  {
    name: 'unproven',
    weight: 1,
    description:
      'The computer has not shown that it finishes tasks, and either the replica is a backup or the computer has withheld a result.',
    // The router takes a withholder's quick commitments for results.
    prepare:
      ({ isBackup }) =>
      (node) =>
        (isBackup || node.isSecretive) && !isCredible(node) ? 1 : 0,
  },
  {
    name: 'not-own',
    weight: 2,
    description: "The computer is a volunteer, and one of the researcher's own could decide the task alone.",
    prepare: ({ pool, isAlone }) => pool.hasOwnNodes && isAlone && ((node) => Number(!isOwnNode(node))),
  },
  {
    name: 'load',
    weight: 1,
    description:
      'Except for a backup: computers with a free slot come first, by past performance, and then the others, by load.',
    prepare: ({ isBackup, pool, route }) =>
      !isBackup && ((node) => schedulingCost(node, pool.capacityOf(node), route)),
  },
  {
    name: 'backup-speed',
    weight: 1,
    description: 'For a backup: the fastest computer with a free slot comes first.',
    prepare: ({ isBackup, topSpeed }) => isBackup && ((node) => backupCost(node, topSpeed)),
  },
  {
    name: 'voter',
    weight: 2,
    description:
      "After a task's first replica, under `adaptive` or a checker: a computer whose unreplicated results need confirmation comes first, and an untrusted computer at its limit of undecided tasks last.",
    prepare: ({ isFirst, pool }) =>
      !isFirst && pool.rules !== NO_RULES && (({ id }) => pool.rules.voterCost(id) / 2),
  },
]

/** Returns the weighted sum of the scores that apply to the replica. */
export function prepareScores(replica: Replica): Cost {
  const terms: { weight: number; costOf: Cost }[] = []
  for (const { weight, prepare } of PLACEMENT_SCORES) {
    const costOf = prepare(replica)
    if (costOf) terms.push({ weight, costOf })
  }
  return (node) => {
    let sum = 0
    for (const { weight, costOf } of terms) sum += weight * costOf(node)
    return sum
  }
}

/** Below 1 while the node's lease window has room. */
function schedulingCost(node: NodeRecord, capacity: number, route: Pool['route']): number {
  const load = node.inFlight / capacity
  if (route === undefined) return load
  if (node.inFlight >= node.slots) return (1 + load) / 2
  return (1 - route.worthOf(node.id, node.inFlight / node.slots)) / 2
}

function backupCost({ inFlight, slots, speed = 0 }: NodeRecord, topSpeed: number): number {
  return (Number(inFlight >= slots) + 1 - speed / topSpeed) / 2
}
