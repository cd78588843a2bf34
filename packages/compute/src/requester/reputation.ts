import type { NodeId } from '@askee/core'
import type { Database } from '@askee/store'

/** Provides a reputation score from 0 to 1 for each node. A trust package can implement it. */
export interface ReputationSource {
  of(node: NodeId): number
}

/** Quantile of the normal distribution for a two-sided confidence of 95 %. */
const Z = 1.96

/**
 * Lower bound of the Wilson score interval for a node's agreement rate. No observations give 0; ten of ten give 0.72.
 * E. B. Wilson, "Probable Inference, the Law of Succession, and Statistical Inference", 1927.
 */
export function wilsonLowerBound(agreed: number, decided: number): number {
  if (decided === 0) return 0
  const share = agreed / decided
  const z2 = (Z * Z) / decided
  const margin = Z * Math.sqrt((share * (1 - share) + z2 / 4) / decided)
  return Math.max(0, (share + z2 / 2 - margin) / (1 + z2))
}

/**
 * Reputation from the requester's journal: how often a node's votes agreed with the decision, over all campaigns.
 * @param other a second source. The higher score counts, so that nodes keep the reputation that they earned under
 *   version 0.1, which used only the journal
 */
export function createJournalReputation(database: Database, other?: ReputationSource): ReputationSource {
  const select = database.prepare('SELECT agreed, decided FROM conduct WHERE node = ?')
  return {
    of(node) {
      const row = select.get(node) as { agreed: number; decided: number } | undefined
      const own = row === undefined ? 0 : wilsonLowerBound(row.agreed, row.decided)
      return Math.max(own, other?.of(node) ?? 0)
    },
  }
}
