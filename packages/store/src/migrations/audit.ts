import { appendOnlyTriggersSql } from '../append-only.ts'
import type { Migration } from './migrate.ts'
import { VAULT_MIGRATIONS } from './vault.ts'

/** The audit database's migrations, starting with those of the vault that encrypts the event contents. */
export const AUDIT_MIGRATIONS: readonly Migration[] = [
  ...VAULT_MIGRATIONS,
  {
    version: VAULT_MIGRATIONS.length + 1,
    sql: `
      CREATE TABLE audit_entries (idx INTEGER PRIMARY KEY, entry BLOB NOT NULL) STRICT;
      -- complete subtrees: level 0 is the leaves' hashes
      CREATE TABLE audit_nodes (
        level INTEGER NOT NULL, idx INTEGER NOT NULL, hash BLOB NOT NULL, PRIMARY KEY (level, idx)
      ) STRICT, WITHOUT ROWID;
      -- encrypted contents, which can be deleted without changing the tree
      CREATE TABLE audit_contents (
        idx INTEGER PRIMARY KEY, subject TEXT NOT NULL, -- keyed hash of the subject
        action TEXT NOT NULL, at INTEGER NOT NULL, sealed BLOB NOT NULL
      ) STRICT;
      CREATE INDEX audit_contents_by_subject ON audit_contents (subject);
      CREATE INDEX audit_contents_by_time ON audit_contents (at);
      CREATE TABLE audit_checkpoints (size INTEGER PRIMARY KEY, at INTEGER NOT NULL, note TEXT NOT NULL) STRICT;
      CREATE TABLE audit_cosignatures (
        size INTEGER NOT NULL, witness TEXT NOT NULL, line TEXT NOT NULL, PRIMARY KEY (size, witness)
      ) STRICT, WITHOUT ROWID;
      ${appendOnlyTriggersSql('audit_entries')}
      ${appendOnlyTriggersSql('audit_nodes')}
      ${appendOnlyTriggersSql('audit_contents')}
      ${appendOnlyTriggersSql('audit_checkpoints')}
      ${appendOnlyTriggersSql('audit_cosignatures')}
    `,
  },
  {
    version: VAULT_MIGRATIONS.length + 2,
    sql: `
      -- subjects under legal hold, with the event that records it
      CREATE TABLE audit_holds (subject TEXT PRIMARY KEY, idx INTEGER NOT NULL) STRICT, WITHOUT ROWID;
      CREATE INDEX audit_contents_by_action ON audit_contents (action, subject, idx);
    `,
  },
  {
    version: VAULT_MIGRATIONS.length + 3,
    sql: `
      -- log start records, signed by the owner
      CREATE TABLE audit_beginnings (number INTEGER PRIMARY KEY, statement BLOB NOT NULL) STRICT;
      -- alarms, by the log that was active when they were raised
      CREATE TABLE audit_alarms (
        number INTEGER PRIMARY KEY, log TEXT NOT NULL, code TEXT NOT NULL, witness TEXT NOT NULL, -- '' for this node
        text TEXT NOT NULL, note TEXT, at INTEGER NOT NULL, UNIQUE (log, code, witness)
      ) STRICT;
      ${appendOnlyTriggersSql('audit_beginnings')}
      ${appendOnlyTriggersSql('audit_alarms')}
    `,
  },
  {
    version: VAULT_MIGRATIONS.length + 4,
    sql: `
      -- one row per hold; each is released separately
      CREATE TABLE audit_legal_holds (
        number INTEGER PRIMARY KEY, subject TEXT NOT NULL, -- keyed hash of the subject
        held INTEGER NOT NULL, -- index of the hold event; -1 until it is written
        released INTEGER -- index of the release event
      ) STRICT;
      CREATE INDEX audit_legal_holds_by_subject ON audit_legal_holds (subject);
      INSERT INTO audit_legal_holds (subject, held, released)
        SELECT subject, idx, released FROM (
          SELECT subject, idx, (
            SELECT min(idx) FROM audit_contents AS later
            WHERE later.action = 'audit.released' AND later.subject = act.subject AND later.idx > act.idx
          ) AS released
          FROM audit_contents AS act WHERE action = 'audit.held'
        )
        -- An unreleased hold that is not active was tampered with. It gets no row, so the compliance check reports it.
        WHERE released IS NOT NULL OR subject IN (SELECT subject FROM audit_holds) ORDER BY idx;
      INSERT INTO audit_legal_holds (subject, held)
        SELECT subject, -1 FROM audit_holds
        WHERE subject NOT IN (SELECT subject FROM audit_legal_holds WHERE released IS NULL);
      DROP TABLE audit_holds;

      -- all logs that the owner ended; a start record lists only some
      CREATE TABLE audit_former (log TEXT PRIMARY KEY, size INTEGER NOT NULL) STRICT, WITHOUT ROWID;
      ${appendOnlyTriggersSql('audit_former')}

      -- drops the unique constraint: one witness may know several missing logs
      CREATE TABLE audit_open_alarms (
        number INTEGER PRIMARY KEY, log TEXT NOT NULL, code TEXT NOT NULL, witness TEXT NOT NULL, -- '' for this node
        text TEXT NOT NULL, note TEXT, at INTEGER NOT NULL
      ) STRICT;
      INSERT INTO audit_open_alarms SELECT number, log, code, witness, text, note, at FROM audit_alarms;
      DROP TABLE audit_alarms;
      ALTER TABLE audit_open_alarms RENAME TO audit_alarms;
      ${appendOnlyTriggersSql('audit_alarms')}
    `,
  },
  {
    version: VAULT_MIGRATIONS.length + 5,
    sql: `
      -- seals signed by the audit keys, in order
      CREATE TABLE audit_seals (number INTEGER PRIMARY KEY, size INTEGER NOT NULL, statement BLOB NOT NULL) STRICT;
      ${appendOnlyTriggersSql('audit_seals')}
    `,
  },
]
