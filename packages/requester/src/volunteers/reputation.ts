import type { NodeId } from '@askee/core'
import type { Database } from '@askee/store'
import { wilsonLowerBound } from '@askee/trust'

/** Provides a reputation score from 0 to 1 for each node. */
export interface ReputationSource {
  of(node: NodeId): number
}

/**
 * Reputation from the requester's journal: how often a node's votes agreed with the decision, over all campaigns.
 * @param other a second source. The higher score counts, so that nodes keep a reputation that only the journal records
 */
export function createJournalReputationSource(
  database: Database,
  other?: ReputationSource,
): ReputationSource {
  const select = database.prepare('SELECT agreed, decided FROM conduct WHERE node = ?')
  return {
    of(node) {
      const row = select.get(node) as { agreed: number; decided: number } | undefined
      const own = row === undefined ? 0 : wilsonLowerBound(row.agreed, row.decided)
      return Math.max(own, other?.of(node) ?? 0)
    },
  }
}
