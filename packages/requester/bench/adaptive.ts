import { benchmarkSize, seededRandom } from '@askee/core/testing'
import { type CrowdNodeBehavior, simulateCrowd } from '../test/support/crowd.ts'

const NODES = 20
/** Number of tasks in one simulated campaign. */
const TASKS = benchmarkSize(100, 2) * NODES
const SEEDS = benchmarkSize(10, 1)

/** Replicas per task and wrong results, averaged over all random seeds. */
export interface ReplicationMeasurements {
  readonly replicas: number
  /** Number of wrong results that were accepted as final. */
  readonly wrong: number
}

type Rule = (seed: number, nodes: readonly CrowdNodeBehavior[]) => ReplicationMeasurements

/** The replication policies to compare, with f = 1. */
export const REPLICATION_POLICIES = {
  strict: crowdRule(undefined),
  adaptive: crowdRule(1000),
  'adaptive, no result on one word': crowdRule(0),
  "BOINC's": boincRule,
} satisfies Record<string, Rule>

/** Cheating strategies, each with the number of colluding nodes. */
export const CHEATING_SCENARIOS: readonly (readonly [CrowdNodeBehavior, number])[] = [
  ['turncoat', 1],
  ['sneak', 1],
  ['oscillator', 1],
  ['turncoat', 6],
]

function crowdRule(provisional: number | undefined): Rule {
  return (seed, nodes) => {
    const setting = provisional === undefined ? {} : { provisional }
    const { replicas, results, wrong } = simulateCrowd({
      seed,
      f: 1,
      nodes,
      campaigns: [TASKS],
      referee: true,
      ...setting,
    })
    return { replicas: replicas / results, wrong }
  }
}

/**
 * Measures the number of replicas per task and the number of wrong final results (M-2).
 * @param bad how many nodes cheat together in the way that `conduct` names; the other nodes are honest
 */
export function measureReplication(
  rule: Rule,
  conduct: CrowdNodeBehavior,
  bad: number,
): ReplicationMeasurements {
  const nodes = Array.from({ length: NODES }, (_, i): CrowdNodeBehavior => (i < bad ? conduct : 'honest'))
  const runs = Array.from({ length: SEEDS }, (_, seed) => rule(seed, nodes))
  const mean = (of: (run: ReplicationMeasurements) => number): number =>
    runs.reduce((sum, run) => sum + of(run), 0) / SEEDS
  return { replicas: mean((run) => run.replicas), wrong: mean((run) => run.wrong) }
}

/** Number of consecutive valid results after which BOINC sends a host unreplicated jobs. */
const CONSECUTIVE_VALID = 10
/**
 * A `turncoat` node starts to lie after it has become trusted. It first returns at most this many more correct results, as in
 * `simulateCrowd`.
 */
const MAX_HONEST_RESULTS = 30
const LIES = 0.1
/** An `oscillator` node switches between wrong and correct results after this many results, as in `simulateCrowd`. */
const TURN = 10

/**
 * Simulates BOINC's adaptive replication (https://scienceunited.org/trac/wiki/AdaptiveReplication). Once a host has returned n
 * ≥ 10 valid results in a row, its next task is replicated only with probability 1/n. An unreplicated result is final at once.
 * A replicated task needs two equal results.
 */
function boincRule(
  seed: number,
  nodes: readonly (CrowdNodeBehavior | 'coalition')[],
): ReplicationMeasurements {
  const bytes = seededRandom(seed)
  const random = (): number => Buffer.from(bytes.bytes(4)).readUInt32LE(0) / 2 ** 32
  const valid = nodes.map(() => 0)
  const answers = nodes.map(() => 0)
  const honestResultsLeft = nodes.map(() => Math.floor(MAX_HONEST_RESULTS * random()))
  let replicas = 0
  let wrong = 0
  const isLying = (node: number, isKnownLie: boolean): boolean => {
    const conduct = nodes[node]
    if (conduct === 'honest') return false
    if (conduct === 'liar' || conduct === 'colluder' || isKnownLie || (honestResultsLeft[node] as number) < 0)
      return true
    if ((valid[node] as number) < CONSECUTIVE_VALID) return false
    if (conduct === 'sneak') return random() < LIES
    if (conduct === 'oscillator') {
      const before = answers[node] as number
      answers[node] = before + 1
      return before % (2 * TURN) < TURN
    }
    honestResultsLeft[node] = (honestResultsLeft[node] as number) - 1
    return (honestResultsLeft[node] as number) < 0
  }
  for (let task = 0; task < TASKS; task++) {
    const order = nodes.map((_, node) => ({ node, at: random() })).sort((a, b) => a.at - b.at)
    const votes: { node: number; isLie: boolean }[] = []
    const [first = 0, second = 0] = order.map(({ node }) => node)
    const isReliable = (node: number): boolean => (valid[node] as number) >= CONSECUTIVE_VALID
    const isAlone = isReliable(first) && random() > 1 / (valid[first] as number)
    const holdsAll = (isAlone ? [first] : [first, second]).every(
      (node) => nodes[node] === 'coalition' && isReliable(node),
    )
    for (const { node } of order) {
      votes.push({
        node,
        isLie:
          nodes[node] === 'coalition'
            ? holdsAll
            : isLying(
                node,
                votes.some(({ isLie }) => isLie),
              ),
      })
      if (isAlone) break
      const lies = votes.filter(({ isLie }) => isLie).length
      if (Math.max(lies, votes.length - lies) < 2) continue
      for (const vote of votes)
        valid[vote.node] = vote.isLie === lies > 1 ? (valid[vote.node] as number) + 1 : 0
      break
    }
    replicas += votes.length
    if (votes.filter(({ isLie }) => isLie).length * 2 > votes.length) wrong++
  }
  return { replicas: replicas / TASKS, wrong }
}

/** Returns the fraction of wrong results under BOINC's policy when a fraction `share` of 20 nodes colludes (M-22). */
export function measureBoincErrorRate(conduct: 'colluder' | 'coalition', share: number): number {
  const nodes = Array.from({ length: NODES }, (_, i) => (i < share * NODES ? conduct : 'honest'))
  const runs = Array.from({ length: SEEDS }, (_, seed) => boincRule(seed, nodes).wrong)
  return runs.reduce((sum, wrong) => sum + wrong) / (SEEDS * TASKS)
}
