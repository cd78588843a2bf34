import type { Migration } from './migrate.ts'

export const TRUST_MIGRATIONS: readonly Migration[] = [
  {
    version: 1,
    sql: `
      CREATE TABLE nodes (
        node TEXT PRIMARY KEY,
        -- when something was last observed
        seen INTEGER NOT NULL,
        -- JSON: the trust state, and how often each observation was made
        standing TEXT NOT NULL,
        counts TEXT NOT NULL,
        -- the accuser whose vote quarantined it
        word TEXT
      ) STRICT, WITHOUT ROWID;
      CREATE INDEX nodes_by_seen ON nodes (seen);
      CREATE INDEX nodes_by_word ON nodes (word) WHERE word IS NOT NULL;
      -- zone changes, oldest first
      CREATE TABLE changes (
        number INTEGER PRIMARY KEY,
        node TEXT NOT NULL,
        at INTEGER NOT NULL,
        zone TEXT NOT NULL,
        cause TEXT NOT NULL,
        task TEXT,
        against INTEGER
      ) STRICT;
      CREATE INDEX changes_by_node ON changes (node, number);
    `,
  },
  {
    version: 2,
    sql: `
      -- encoded proofs of contradictory signed documents
      CREATE TABLE proofs (
        node TEXT PRIMARY KEY,
        until INTEGER NOT NULL,
        bytes BLOB NOT NULL
      ) STRICT, WITHOUT ROWID;
      CREATE INDEX proofs_by_until ON proofs (until);
    `,
  },
  {
    version: 3,
    sql: `
      -- the newest signed report of each observer
      CREATE TABLE reports (
        observer TEXT PRIMARY KEY,
        at INTEGER NOT NULL,
        bytes BLOB NOT NULL
      ) STRICT, WITHOUT ROWID;
      -- consents that allow reporting a node's reliability to others
      CREATE TABLE agreements (
        node TEXT PRIMARY KEY,
        consent TEXT NOT NULL,
        expires INTEGER NOT NULL
      ) STRICT, WITHOUT ROWID;
    `,
  },
  {
    version: 4,
    sql: `
      -- nodes that offered to work; times are in milliseconds
      CREATE TABLE volunteers (
        node TEXT PRIMARY KEY,
        slots INTEGER NOT NULL,
        consent TEXT NOT NULL,
        consent_ends REAL NOT NULL,
        task_time REAL NOT NULL,
        last_active REAL NOT NULL,
        last_seen REAL NOT NULL
      ) STRICT, WITHOUT ROWID;
    `,
  },
  {
    version: 5,
    sql: `
      -- signed zone notices of this node and of the requesters that it follows
      CREATE TABLE notices (id TEXT PRIMARY KEY, bytes BLOB NOT NULL) STRICT;
      CREATE TABLE followed (id TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;
      -- campaigns whose proofs of wrong results may be published
      CREATE TABLE public_campaigns (id TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;
      ALTER TABLE agreements ADD COLUMN notices INTEGER NOT NULL DEFAULT 0;
    `,
  },
  {
    version: 6,
    sql: `
      ALTER TABLE volunteers ADD COLUMN consent_begins REAL NOT NULL DEFAULT 0;
      -- estimates, so that neither an ended consent nor one for a day is announced at once
      UPDATE volunteers SET consent_begins = min(last_active, consent_ends) WHERE consent_ends - last_active <= 86400000;
      UPDATE volunteers SET consent_begins = consent_ends WHERE consent_ends <= last_seen;
    `,
  },
]
