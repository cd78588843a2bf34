import { appendOnlyTriggersSql } from '../append-only.ts'
import type { Migration } from './migrate.ts'

/** Database migrations of the relationship store. */
export const PERSONALITY_MIGRATIONS: readonly Migration[] = [
  {
    version: 1,
    sql: `
      CREATE TABLE relationships (
        -- never reused, so that a new partner cannot inherit a deleted one's history
        number INTEGER PRIMARY KEY AUTOINCREMENT,
        -- the partner's current node
        partner TEXT NOT NULL UNIQUE,
        personality TEXT,
        -- the personality's latest signed announcement
        announcement BLOB,
        since INTEGER NOT NULL,
        seen INTEGER NOT NULL,
        -- JSON: how often each interaction happened, and the evidence as of the last one
        counts TEXT NOT NULL,
        weight TEXT NOT NULL
      ) STRICT;
      CREATE INDEX relationships_by_seen ON relationships (seen);
      CREATE INDEX relationships_by_personality ON relationships (personality) WHERE personality IS NOT NULL;
      -- history, oldest first; interactions within a few seconds share a row
      CREATE TABLE interactions (
        number INTEGER PRIMARY KEY,
        relationship INTEGER NOT NULL,
        at INTEGER NOT NULL,
        interaction TEXT NOT NULL,
        count INTEGER NOT NULL
      ) STRICT;
      CREATE INDEX interactions_by_relationship ON interactions (relationship, number);
      ${appendOnlyTriggersSql('interactions')}
    `,
  },
  {
    version: 2,
    sql: `
      -- a project's copy of each volunteer's lasting fragment
      CREATE TABLE volunteer_fragments (
        key TEXT PRIMARY KEY,
        bytes BLOB NOT NULL,
        sender TEXT NOT NULL,
        overdue_hours INTEGER NOT NULL
      ) STRICT;
    `,
  },
]
