import type { Migration } from './migrate.ts'

export const WITNESS_MIGRATIONS: readonly Migration[] = [
  {
    version: 1,
    sql: `
      -- the last checkpoint cosigned of each log
      CREATE TABLE witnessed (
        origin TEXT PRIMARY KEY, size INTEGER NOT NULL, root BLOB NOT NULL, note TEXT NOT NULL, at INTEGER NOT NULL
      ) STRICT;
      -- signed checkpoints that do not extend it
      CREATE TABLE contradictions (
        origin TEXT NOT NULL, kept TEXT NOT NULL, received TEXT NOT NULL, at INTEGER NOT NULL
      ) STRICT;
      CREATE INDEX contradictions_by_origin ON contradictions (origin);
    `,
  },
  {
    version: 2,
    sql: `
      -- the last checkpoint cosigned of each log of a node, and the log's start record
      CREATE TABLE witnessed_logs (
        node TEXT NOT NULL, log TEXT NOT NULL, size INTEGER NOT NULL, root BLOB NOT NULL, note TEXT NOT NULL,
        beginning BLOB, first INTEGER NOT NULL, last INTEGER NOT NULL,
        ended INTEGER, -- when a newer log of the node ended this one
        PRIMARY KEY (node, log)
      ) STRICT, WITHOUT ROWID;
      INSERT INTO witnessed_logs SELECT origin, '', size, root, note, NULL, at, at, NULL FROM witnessed;
      DROP TABLE witnessed;
      DROP TABLE contradictions;
      -- proofs that a log has two histories, one for each log
      CREATE TABLE evidence (
        node TEXT NOT NULL, log TEXT NOT NULL, bytes BLOB NOT NULL, source TEXT NOT NULL, at INTEGER NOT NULL,
        PRIMARY KEY (node, log)
      ) STRICT, WITHOUT ROWID;
    `,
  },
  {
    version: 3,
    sql: `
      -- whether it is recorded in the audit log, or need not be
      ALTER TABLE evidence ADD COLUMN told INTEGER NOT NULL DEFAULT 1;
    `,
  },
  {
    version: 4,
    sql: `
      -- partners whose identity two computers use
      CREATE TABLE identity_conflicts (
        node TEXT PRIMARY KEY, log TEXT NOT NULL, rival TEXT NOT NULL, began INTEGER, reason TEXT, report TEXT,
        at INTEGER NOT NULL,
        closed INTEGER NOT NULL -- whether this node's owner has decided it
      ) STRICT;
    `,
  },
]
