import type { NodeScoreFactors } from './score.ts'

/**
 * A reason for a node's high or low rank.
 * - `reliable`: the node nearly always returns a result. `unreliable`: it often does not.
 * - `reputable`: the node has returned many right results. `unproven`: few of its results have been judged.
 * - `quick`, `slow`: the node's speed compared with other nodes on the same kind of task.
 */
export type RankReason = 'reliable' | 'unreliable' | 'reputable' | 'unproven' | 'quick' | 'slow'

/** A factor of a node's score is reported as a reason only if it differs from the neutral 0.5 by at least this much. */
const MIN_DEVIATION = 0.15

export function explainRank({
  affinity,
  trust,
  capability,
}: Pick<NodeScoreFactors, 'affinity' | 'trust' | 'capability'>): RankReason[] {
  const factors = [
    [affinity, 'reliable', 'unreliable'],
    [trust, 'reputable', 'unproven'],
    [capability, 'quick', 'slow'],
  ] as const
  return factors.flatMap(([share, good, bad]) => {
    if (Math.abs(share - 0.5) < MIN_DEVIATION) return []
    return share > 0.5 ? good : bad
  })
}
