import { decode, encode, orUndefined } from '@askee/core'
import { z } from 'zod'
import type { Database } from '../database.ts'
import type { Migration } from './migrate.ts'

/** A volunteer's credit and interrupted tasks. */
export const LEDGER_MIGRATIONS: readonly Migration[] = [
  {
    version: 1,
    sql: `
      CREATE TABLE credit (
        requester TEXT PRIMARY KEY,
        -- decimal, because it may outgrow 64 bits
        fuel TEXT NOT NULL
      ) STRICT;
      -- what requesters signed
      CREATE TABLE settlements (
        sequence INTEGER PRIMARY KEY AUTOINCREMENT,
        digest TEXT NOT NULL UNIQUE,
        requester TEXT NOT NULL,
        campaign TEXT NOT NULL,
        received INTEGER NOT NULL,
        document BLOB NOT NULL
      ) STRICT;
    `,
  },
  {
    version: 2,
    sql: `
      -- tasks under way, to go on with after a restart
      CREATE TABLE saved_tasks (
        lease TEXT PRIMARY KEY,
        task BLOB NOT NULL
      ) STRICT;
    `,
  },
  {
    version: 3,
    sql: `
      -- processor time that tasks took here
      CREATE TABLE worked (
        requester TEXT PRIMARY KEY,
        milliseconds REAL NOT NULL
      ) STRICT;
    `,
  },
  {
    version: 4,
    sql: `
      -- where the blocks of large instrumented modules are
      CREATE TABLE saved_modules (
        key TEXT PRIMARY KEY,
        record BLOB NOT NULL
      ) STRICT;
    `,
  },
  {
    version: 5,
    sql: `
      -- leases and results that are not settled yet
      CREATE TABLE leases (
        lease TEXT PRIMARY KEY,
        record BLOB NOT NULL
      ) STRICT;
    `,
  },
  { version: 6, convert: completeSavedTasks },
]

/** The second format stored a checkpoint as one block, without its fuel. Damaged records are left to the worker. */
function completeSavedTasks(database: Database): void {
  const update = database.prepare('UPDATE saved_tasks SET task = ? WHERE lease = ?')
  const rows = database.prepare('SELECT lease, task FROM saved_tasks').all()
  for (const { lease, task } of rows as { lease: string; task: Uint8Array }[]) {
    const record = orUndefined(() => decode(task, z.looseObject({}), task.byteLength))
    if (record) update.run(encode({ index: null, fuel: 0, inherited: null, ...record }), lease)
  }
}
