import { type Clock, createTokenBucket, ListenerSet, type NodeId, type Timestamp } from '@askee/core'
import type { Database } from '@askee/store'
import { type ForkEvidence, verifyForkEvidence } from './evidence.ts'

/** Maximum number of stored pieces of fork evidence, each of up to 16 KiB. */
const MAX_EVIDENCE = 1_000
/**
 * Rate limit for fork evidence about nodes that this node neither witnesses nor works with. Without the limit, an attacker could
 * create many identities and fork their logs, to waste disk and bandwidth with valid but irrelevant evidence.
 */
const UNRELATED_NODE_RATE = { burst: 10, perSecond: 1 / 60 }

export interface StoredForkEvidence extends ForkEvidence {
  /** The peer that sent the evidence, or this node if it detected the fork itself. */
  readonly source: NodeId
  readonly at: Timestamp
}

export interface EvidenceStoreComponents {
  /** The witness database, which must be opened with `WITNESS_MIGRATIONS`. */
  readonly database: Database
  readonly clock: Clock
  /** Whether this node witnesses the given node or works with it. Evidence about other nodes is rate limited. */
  readonly concerns: (node: NodeId) => boolean
  /** This node's ID. The limit on stored evidence per node (`MAX_PER_NODE`) does not apply to evidence against this node. */
  readonly self?: NodeId
}

/** Persistent store of proofs that a log has two histories. */
export interface EvidenceStore {
  /** Stores verified evidence, and notifies listeners if it is new. */
  add(evidence: ForkEvidence, source: NodeId): 'new' | 'known' | 'full'
  /** Whether there is fork evidence against this log. Once a node has forked four logs, this is true for all its logs. */
  has(node: NodeId, log: string): boolean
  /** Stored evidence, newest first. */
  list(count?: number): StoredForkEvidence[]
  /** The evidence against one node, newest first. */
  of(node: NodeId): StoredForkEvidence[]
  /** Evidence not yet recorded in the audit log, for example after a crash. Oldest first. */
  listUnlogged(): StoredForkEvidence[]
  /** Removes evidence from the list of items that still have to be recorded in the audit log. */
  markLogged(evidence: ForkEvidence): void
  /** Registers a listener for new evidence. Returns a function that unsubscribes. */
  onNew(listener: (evidence: StoredForkEvidence) => void): () => void
}

/** Maximum pieces of evidence per node, so that no node can fill the table. At this limit all its logs are distrusted. */
const MAX_PER_NODE = 4

export function createEvidenceStore(
  { database, clock, concerns, self }: EvidenceStoreComponents,
  { limit = MAX_EVIDENCE }: { readonly limit?: number } = {},
): EvidenceStore {
  const listeners = new ListenerSet<[StoredForkEvidence]>()
  const mayAdd = createTokenBucket(clock, UNRELATED_NODE_RATE)
  const countOf = (node: NodeId): number =>
    database.prepare('SELECT count(*) FROM evidence WHERE node = ?').pluck().get(node) as number
  const exists = (node: NodeId, log: string): boolean =>
    database.prepare('SELECT 1 FROM evidence WHERE node = ? AND log = ?').get(node, log) !== undefined
  const has = (node: NodeId, log: string): boolean => exists(node, log) || countOf(node) >= MAX_PER_NODE
  const read = (where: string, ...values: readonly (string | number)[]): StoredForkEvidence[] => {
    const select = database.prepare(`SELECT bytes, source, at FROM evidence ${where}`)
    const rows = select.all(...values) as Pick<StoredForkEvidence, 'bytes' | 'source' | 'at'>[]
    return rows.map(({ bytes, ...row }) => ({ ...verifyForkEvidence(Uint8Array.from(bytes)), ...row }))
  }
  /** Deletes the oldest evidence against this node itself, so that evidence against its current log fits. */
  const deleteOldestOwn = (): void => {
    const oldest = 'SELECT log FROM evidence WHERE node = ? ORDER BY at LIMIT 1'
    database.prepare(`DELETE FROM evidence WHERE node = ? AND log = (${oldest})`).run(self, self)
  }

  /** Evicts one item if the table is full, preferring evidence about unrelated nodes. Returns whether another fits. */
  const ensureCapacity = (isRelevant: boolean): boolean => {
    const select = database.prepare('SELECT node, log FROM evidence ORDER BY at')
    const rows = select.all() as Pick<ForkEvidence, 'node' | 'log'>[]
    if (rows.length < limit) return true
    // Evict a node's second proof before any node's only one, so that forking again cannot clear others.
    const spare = () => rows.find(({ node }) => countOf(node) > 1) ?? rows[0]
    const victim = rows.find(({ node }) => !concerns(node)) ?? (isRelevant ? spare() : undefined)
    if (victim === undefined) return false
    database.prepare('DELETE FROM evidence WHERE node = ? AND log = ?').run(victim.node, victim.log)
    return true
  }

  const listUnlogged: EvidenceStore['listUnlogged'] = () => read('WHERE told = 0 ORDER BY at')
  const markLogged: EvidenceStore['markLogged'] = ({ node, log }) => {
    database.prepare('UPDATE evidence SET told = 1 WHERE node = ? AND log = ?').run(node, log)
  }
  return {
    add(evidence, source) {
      const { node, log, bytes } = evidence
      if (node === self ? exists(node, log) : has(node, log)) return 'known'
      const isRelevant = concerns(node)
      if (!isRelevant && !mayAdd()) return 'full'
      const at = clock.now()
      const added = database.transaction(() => {
        if (node === self && countOf(node) >= MAX_PER_NODE) deleteOldestOwn()
        if (!ensureCapacity(isRelevant)) return false
        database
          .prepare('INSERT INTO evidence (node, log, bytes, source, at, told) VALUES (?, ?, ?, ?, ?, 0)')
          .run(node, log, bytes, source, at)
        return true
      })()
      if (!added) return 'full'
      listeners.emit({ ...evidence, source, at })
      return 'new'
    },
    has,
    list: (count = limit) => read('ORDER BY at DESC LIMIT ?', count),
    of: (node) => read('WHERE node = ? ORDER BY at DESC', node),
    listUnlogged,
    markLogged,
    onNew: listeners.add,
  }
}
