import { reopenUnverifiableTasks } from './journal-checkpoints.ts'
import { migrateEventJournal } from './journal-events.ts'
import { splitSnapshots, upgradeRecords } from './journal-records.ts'
import type { Migration } from './migrate.ts'

export const JOURNAL_MIGRATIONS: readonly Migration[] = [
  {
    version: 1,
    sql: `
      CREATE TABLE campaigns (
        id TEXT PRIMARY KEY,
        manifest BLOB NOT NULL,
        config TEXT NOT NULL,
        submitted INTEGER NOT NULL,
        -- the state when the events were last folded into it, or NULL: from the beginning
        snapshot TEXT
      ) STRICT;
      CREATE TABLE events (
        campaign TEXT NOT NULL,
        sequence INTEGER NOT NULL,
        events TEXT NOT NULL,
        PRIMARY KEY (campaign, sequence)
      ) STRICT, WITHOUT ROWID;
      CREATE TABLE blobs (
        campaign TEXT NOT NULL,
        digest TEXT NOT NULL,
        bytes BLOB NOT NULL,
        PRIMARY KEY (campaign, digest)
      ) STRICT;
      -- signed commitments and receipts of workers
      CREATE TABLE documents (
        campaign TEXT NOT NULL,
        digest TEXT NOT NULL,
        kind TEXT NOT NULL,
        document BLOB NOT NULL,
        PRIMARY KEY (campaign, digest)
      ) STRICT;
      CREATE TABLE conduct (
        node TEXT PRIMARY KEY,
        agreed INTEGER NOT NULL,
        decided INTEGER NOT NULL
      ) STRICT;
    `,
  },
  {
    // Stores the state instead of the events, which another version might replay differently.
    version: 2,
    sql: `
      CREATE TABLE records (
        campaign TEXT NOT NULL,
        key TEXT NOT NULL,
        value TEXT NOT NULL,
        PRIMARY KEY (campaign, key)
      ) STRICT, WITHOUT ROWID;
    `,
    convert: migrateEventJournal,
  },
  {
    // Outputs stored as separate files.
    version: 3,
    sql: `
      CREATE TABLE files (
        campaign TEXT NOT NULL,
        digest TEXT NOT NULL,
        PRIMARY KEY (campaign, digest)
      ) STRICT, WITHOUT ROWID;
    `,
  },
  {
    // Records whether an ended campaign was cleaned up, because the agent may stop before that is done.
    version: 4,
    sql: `
      ALTER TABLE campaigns ADD COLUMN tidy INTEGER NOT NULL DEFAULT 0;
      UPDATE campaigns SET tidy = 1 WHERE snapshot IS NOT NULL;
    `,
  },
  {
    // No longer read: `@askee/trust` tracks trust.
    version: 5,
    sql: 'ALTER TABLE conduct ADD COLUMN streak INTEGER NOT NULL DEFAULT 0;',
  },
  {
    // Campaigns that ended under version 1 are stored like all others. The column `snapshot` is no longer read.
    version: 6,
    convert: splitSnapshots,
  },
  {
    // Configurations name their verification policy, tasks have a status, and older nodes have a deadline.
    version: 7,
    convert: upgradeRecords,
  },
  {
    // The job catalog. A NULL code marks an output whose exit code has not been read yet.
    version: 8,
    sql: `
      ALTER TABLE campaigns ADD COLUMN labels TEXT;
      ALTER TABLE campaigns ADD COLUMN ended INTEGER;
      ALTER TABLE campaigns ADD COLUMN fetched INTEGER NOT NULL DEFAULT 0;
      CREATE TABLE task_names (campaign TEXT PRIMARY KEY, names TEXT NOT NULL) STRICT;
      CREATE TABLE exit_codes (
        campaign TEXT NOT NULL,
        digest TEXT NOT NULL,
        code INTEGER,
        PRIMARY KEY (campaign, digest)
      ) STRICT, WITHOUT ROWID;
      INSERT INTO exit_codes SELECT campaign, digest, NULL FROM files;
      INSERT OR IGNORE INTO exit_codes SELECT campaign, digest, NULL FROM blobs
        WHERE substr(bytes, -9, 5) = x'0004000000' AND substr(bytes, -4) != x'00000000';
    `,
  },
  {
    // Who may take part: the policy, private invitations and members, as JSON.
    version: 9,
    sql: `
      CREATE TABLE admission (
        kind TEXT NOT NULL,
        key TEXT NOT NULL,
        value TEXT NOT NULL,
        PRIMARY KEY (kind, key)
      ) STRICT, WITHOUT ROWID;
    `,
  },
  {
    // How published records may identify each volunteer.
    version: 10,
    sql: `
      CREATE TABLE attributions (
        node TEXT PRIMARY KEY,
        shows_id INTEGER NOT NULL,
        name TEXT,
        sequence INTEGER NOT NULL
      ) STRICT, WITHOUT ROWID;
    `,
  },
  {
    // A campaign may be a copy, whose id is not the digest of its manifest. Releases that would take it for its original must
    // refuse the journal, so the version rises although no table changes.
    version: 11,
  },
  {
    // What a start needs of an ended campaign, as JSON. NULL makes the next start derive it from the records, so a migration
    // that changes a summary's fields must reset it.
    version: 12,
    sql: 'ALTER TABLE campaigns ADD COLUMN summary TEXT;',
  },
  {
    // The campaigns that may have rows but do not exist, so that a start finds them without a search through all tables.
    version: 13,
    sql: `
      CREATE TABLE orphans (id TEXT PRIMARY KEY) STRICT, WITHOUT ROWID;
      INSERT INTO orphans
        SELECT campaign FROM blobs UNION SELECT campaign FROM documents UNION SELECT campaign FROM exit_codes
        UNION SELECT campaign FROM records UNION SELECT campaign FROM task_names EXCEPT SELECT id FROM campaigns;
      CREATE TRIGGER campaign_created AFTER INSERT ON campaigns BEGIN DELETE FROM orphans WHERE id = new.id; END;
      CREATE TRIGGER campaign_deleted AFTER DELETE ON campaigns BEGIN INSERT OR IGNORE INTO orphans VALUES (old.id); END;
    `,
  },
  {
    // Every node reads manifest extensions, and resumes only from agreed checkpoints.
    version: 14,
    convert: reopenUnverifiableTasks,
  },
  {
    // The calls of Python's campaigns, by which a script continues its job. Earlier campaigns have none.
    version: 15,
    sql: `
      CREATE TABLE calls (
        sequence INTEGER PRIMARY KEY,
        campaign TEXT NOT NULL UNIQUE,
        run TEXT NOT NULL,
        description TEXT NOT NULL
      ) STRICT;
      CREATE TABLE call_keys (
        campaign TEXT NOT NULL,
        key TEXT NOT NULL,
        sequence INTEGER NOT NULL,
        PRIMARY KEY (campaign, key)
      ) STRICT, WITHOUT ROWID;
      CREATE INDEX call_keys_by_key ON call_keys (key, sequence);
    `,
  },
  {
    // Every agreed checkpoint has `authors`, and every lease's progress has its times.
    version: 16,
    sql: `
      UPDATE records SET value = json_insert(value, '$.checkpoints.agreed.authors', NULL)
        WHERE key GLOB 'task/*' AND value LIKE '%"agreed":{%' AND json_type(value, '$.checkpoints.agreed') = 'object';
      UPDATE records
        SET value = json_insert(value, '$.progress.since', value ->> 'issued', '$.progress.at', value ->> 'issued')
        WHERE key GLOB 'lease/*' AND json_type(value, '$.progress') = 'object';
    `,
  },
  {
    // Each task's input and parameters, for the table of results. Earlier campaigns have none.
    version: 17,
    sql: 'CREATE TABLE task_rows (campaign TEXT PRIMARY KEY, content TEXT NOT NULL) STRICT;',
  },
  {
    // Why the researcher's computer has rejected a result. `call` is -1 for the whole task.
    version: 18,
    sql: `CREATE TABLE rejections (
      campaign TEXT NOT NULL, task INTEGER NOT NULL, call INTEGER NOT NULL, reason TEXT NOT NULL,
      PRIMARY KEY (campaign, task, call)
    ) STRICT;`,
  },
  {
    // A project that never chose a mode needs invitations now. The row makes its next start admit the volunteers that it has.
    version: 19,
    sql: "INSERT OR REPLACE INTO admission VALUES ('upgrade', '', 'true');",
  },
]
