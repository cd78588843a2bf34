import type { NodeId, TaskId, Timestamp } from '@askee/core'
import { type Database, pinCommits } from '@askee/store'
import type { Observation } from './evidence.ts'
import type { TrustState } from './trust-state.ts'
import type { Zone } from './zones.ts'

export interface KnownNode {
  readonly node: NodeId
  readonly standing: TrustState
  /** The number of observations of each kind. */
  readonly counts: Readonly<Partial<Record<Observation, number>>>
  /** The accuser: the node whose vote quarantined this one. Null outside quarantine. */
  readonly word: NodeId | null
}

/** Why a node entered or re-entered a zone. */
export type ZoneChangeCause =
  | 'first-seen'
  | 'right-results'
  | 'time'
  | 'wrong-result'
  | 'broken-commitment'
  | 'unlike-itself'
  | 'accepted'
  | 'pardoned'
  | 'notice'
  | 'notice-ended'
  | 'audits-passed'
  | 'behavior'
  | 'telemetry'
  | 'readmitted'
  | 'moved'

export interface ZoneChange {
  readonly at: Timestamp
  readonly zone: Zone
  readonly cause: ZoneChangeCause
  /** The task on which a fault was found. */
  readonly task: TaskId | null
  /** How many nodes outvoted the wrong result. 0 if the referee disproved the result, and null if a proof convicted the node. */
  readonly against: number | null
  /** Set if the cause is `time` because a restriction expired, and not because trust decayed. */
  readonly isExpiry?: true
}

/** Derives `isExpiry`, which is not stored. */
export function markExpiries(changes: readonly ZoneChange[]): ZoneChange[] {
  return changes.map((change, i) => {
    const hasDecayed = change.zone === 'monitored' && (changes[i - 1]?.zone ?? 'trusted') === 'trusted'
    return change.cause === 'time' && !hasDecayed ? { ...change, isExpiry: true } : change
  })
}

/** Database access to node records and their zone changes. */
export interface NodeTable {
  read(node: NodeId): KnownNode | undefined
  all(): readonly KnownNode[]
  /** The nodes whose id contains `part`, most recently seen first. */
  search(part: string): readonly NodeId[]
  /** Returns the nodes that the given node's vote quarantined. Some may have been released since. */
  quarantinedBy(node: NodeId): readonly KnownNode[]
  changes(node: NodeId): readonly ZoneChange[]
  /** Writes all records and changes in one transaction. */
  write(
    nodes: Iterable<KnownNode>,
    changes: readonly (ZoneChange & { readonly node: NodeId })[],
    now: Timestamp,
  ): void
  /**
   * Deletes nodes that were neither seen nor had a consent since `before`. Also deletes nodes known only from a proof or notice,
   * once that has expired.
   */
  prune(before: Timestamp, now: Timestamp): void
}

type Row = Pick<KnownNode, 'node' | 'word'> & { readonly standing: string; readonly counts: string }

/** Opens the node table in a database that was opened with `TRUST_MIGRATIONS`. */
export function openNodeTable(database: Database): NodeTable {
  const select = database.prepare('SELECT * FROM nodes WHERE node = ?')
  const selectAll = database.prepare('SELECT * FROM nodes ORDER BY seen DESC')
  const selectMatching = database
    .prepare('SELECT node FROM nodes WHERE instr(node, ?) ORDER BY seen DESC')
    .pluck()
  const selectStopped = database.prepare('SELECT * FROM nodes WHERE word = ?')
  const put = database.prepare(
    'INSERT OR REPLACE INTO nodes (node, seen, standing, counts, word) VALUES (?, ?, ?, ?, ?)',
  )
  const selectChanges = database.prepare(
    'SELECT at, zone, cause, task, against FROM changes WHERE node = ? ORDER BY number',
  )
  const insertChange = database.prepare(
    'INSERT INTO changes (node, at, zone, cause, task, against) VALUES (?, ?, ?, ?, ?, ?)',
  )
  const lastRestriction = `max(ifnull(standing ->> 'until', 0), ifnull(standing ->> '$.probation.until', 0))`
  const isExpired = `(seen < @before AND node NOT IN (SELECT node FROM volunteers WHERE consent_ends >= @before))
    OR (counts = '{}' AND standing ->> 'successor' IS NULL AND ${lastRestriction} <= @now)`
  const deleteChanges = database.prepare(
    `DELETE FROM changes WHERE node IN (SELECT node FROM nodes WHERE ${isExpired})`,
  )
  const deleteNodes = database.prepare(`DELETE FROM nodes WHERE ${isExpired}`)
  const fromRow = ({ node, standing, counts, word }: Row): KnownNode => ({
    node,
    standing: JSON.parse(standing),
    counts: JSON.parse(counts),
    word,
  })
  return {
    read(node) {
      const row = select.get(node) as Row | undefined
      return row && fromRow(row)
    },
    all: () => (selectAll.all() as Row[]).map(fromRow),
    search: (part) => selectMatching.all(part) as NodeId[],
    quarantinedBy: (node) => (selectStopped.all(node) as Row[]).map(fromRow),
    changes: (node) => selectChanges.all(node) as ZoneChange[],
    write(nodes, changes, now) {
      database.transaction(() => {
        for (const { node, standing, counts, word } of nodes)
          put.run(node, now, JSON.stringify(standing), JSON.stringify(counts), word)
        for (const { node, at, zone, cause, task, against } of changes)
          insertChange.run(node, at, zone, cause, task, against)
      })()
      if (changes.some(({ zone }) => zone !== 'trusted' && zone !== 'monitored')) pinCommits(database)
    },
    prune: database.transaction((before: Timestamp, now: Timestamp) => {
      deleteChanges.run({ before, now })
      deleteNodes.run({ before, now })
    }),
  }
}

/** A table in memory, without the history of zone changes. */
export function createMemoryNodeTable(): NodeTable {
  const records = new Map<NodeId, KnownNode>()
  return {
    read: (node) => records.get(node),
    all: () => [...records.values()],
    search: (part) => [...records.keys()].filter((node) => node.includes(part)),
    quarantinedBy: (node) => [...records.values()].filter(({ word }) => word === node),
    changes: () => [],
    write(nodes) {
      for (const known of nodes) records.set(known.node, known)
    },
    prune() {},
  }
}
