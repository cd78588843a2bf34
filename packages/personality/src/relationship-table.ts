import type { NodeId, Timestamp } from '@askee/core'
import { type Database, purgeRows } from '@askee/store'
import type { InteractionCounts, InteractionKind, PartnerRelationship } from './relationship.ts'

/** Interactions of one kind that occurred within a few seconds. */
export interface PastInteraction {
  readonly at: Timestamp
  readonly interaction: InteractionKind
  readonly count: number
}

/** Database access to relationships and their history. */
export interface RelationshipTable {
  read(partner: NodeId): PartnerRelationship | undefined
  /** Finds a relationship by personality id instead of node id. */
  of(personality: NodeId): PartnerRelationship | undefined
  /** Returns up to `count` relationships, most recently seen first. */
  recent(count: number): readonly PartnerRelationship[]
  /** Up to three relationships whose partner id contains `part`, most recently seen first. */
  like(part: string): readonly PartnerRelationship[]
  /** Returns the past interactions with a partner, oldest first. */
  history(partner: NodeId): readonly PastInteraction[]
  /** Writes all changes in one transaction. */
  write(changed: Iterable<readonly [PartnerRelationship, InteractionCounts]>, now: Timestamp): void
  /** Moves a relationship and its history to another node id. */
  move(from: NodeId, to: NodeId): void
  /** Deletes relationships with partners not seen since `before`, except those in `retained`. */
  prune(before: Timestamp, now: Timestamp, retained?: readonly NodeId[]): void
}

interface Row extends Omit<PartnerRelationship, 'counts' | 'weight' | 'announcement'> {
  readonly announcement: Buffer | null
  readonly counts: string
  readonly weight: string
}

/** Maximum history rows per partner. When a partner has more, the older half of its rows is deleted. */
const MAX_HISTORY = 1000
const COLUMNS = 'partner, personality, announcement, since, seen, counts, weight'

/** @param database opened with PERSONALITY_MIGRATIONS */
export function openRelationshipTable(database: Database): RelationshipTable {
  const select = (rest: string) => database.prepare(`SELECT ${COLUMNS} FROM relationships ${rest}`)
  const read = select('WHERE partner = ?')
  const of = select('WHERE personality = ? ORDER BY seen DESC LIMIT 1')
  const recent = select('ORDER BY seen DESC LIMIT ?')
  const like = select('WHERE instr(partner, ?) > 0 ORDER BY seen DESC LIMIT 3')
  const put = database
    .prepare(
      `INSERT INTO relationships (${COLUMNS}) VALUES (?, ?, ?, ?, ?, ?, ?) ON CONFLICT (partner) DO UPDATE SET
        personality = excluded.personality, announcement = excluded.announcement, since = excluded.since,
        seen = excluded.seen, counts = excluded.counts, weight = excluded.weight RETURNING number`,
    )
    .pluck()
  const add = database.prepare(
    'INSERT INTO interactions (relationship, at, interaction, count) VALUES (?, ?, ?, ?)',
  )
  const size = database.prepare('SELECT count(*) FROM interactions WHERE relationship = ?').pluck()
  const history = database.prepare(
    `SELECT at, interaction, count FROM interactions
      WHERE relationship = (SELECT number FROM relationships WHERE partner = ?) ORDER BY number`,
  )
  const trimHistory = (relationship: unknown, at: Timestamp): void => {
    const newest = `SELECT number FROM interactions WHERE relationship = ? ORDER BY number DESC`
    const where = `relationship = ? AND number <= (${newest} LIMIT 1 OFFSET ${MAX_HISTORY / 2})`
    const reason = 'the history of one partner is bounded'
    purgeRows(database, {
      table: 'interactions',
      where,
      parameters: [relationship, relationship],
      reason,
      at,
    })
  }
  const one = (row: unknown): PartnerRelationship | undefined =>
    row == null ? undefined : relationshipOf(row as Row)
  const all = (rows: unknown[]): readonly PartnerRelationship[] => (rows as Row[]).map(relationshipOf)

  return {
    read: (partner) => one(read.get(partner)),
    of: (personality) => one(of.get(personality)),
    recent: (count) => all(recent.all(count)),
    like: (part) => all(like.all(part)),
    history: (partner) => history.all(partner) as PastInteraction[],
    write: database.transaction((changed, now) => {
      for (const [relationship, happened] of changed) {
        const { partner, personality, announcement, since, seen, counts, weight } = relationship
        const blob = announcement === null ? null : Buffer.from(announcement)
        const evidence = [JSON.stringify(counts), JSON.stringify(weight)]
        const number = put.get(partner, personality, blob, since, seen, ...evidence)
        for (const [interaction, count] of Object.entries(happened)) add.run(number, now, interaction, count)
        if ((size.get(number) as number) > MAX_HISTORY) trimHistory(number, now)
      }
    }),
    move: database.transaction((from, to) => {
      database.prepare('DELETE FROM relationships WHERE partner = ?').run(to)
      database.prepare('UPDATE relationships SET partner = ? WHERE partner = ?').run(to, from)
    }),
    prune(before, at, retained = []) {
      const remove =
        'DELETE FROM relationships WHERE seen < ? AND partner NOT IN (SELECT value FROM json_each(?))'
      const { changes } = database.prepare(remove).run(before, JSON.stringify(retained))
      const where = 'relationship NOT IN (SELECT number FROM relationships)'
      const reason = 'partners who were not seen for long'
      if (changes > 0) purgeRows(database, { table: 'interactions', where, parameters: [], reason, at })
    },
  }
}

function relationshipOf({ announcement, counts, weight, ...row }: Row): PartnerRelationship {
  return {
    ...row,
    announcement: announcement === null ? null : new Uint8Array(announcement),
    counts: JSON.parse(counts),
    weight: JSON.parse(weight),
  }
}
