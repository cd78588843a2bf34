import type { Database } from './database.ts'
import { checkpointWal } from './pragmas.ts'

const INCREMENTAL_VACUUM = 2
const PAGES_PER_STEP = 256
/** VACUUM blocks the event loop, and builds its copy of an encrypted database in memory. */
const MAX_REBUILT_BYTES = 128 * 1024 * 1024

/** The size of a database without its free pages. */
export function usedDatabaseBytes(database: Database): number {
  return (read(database, 'page_count') - read(database, 'freelist_count')) * read(database, 'page_size')
}

/**
 * Returns a database's free pages to the file system, yielding between transactions. The first call rebuilds the file to make
 * that possible, so it is cheapest while the database is empty. A file that is too large to rebuild only reuses its free pages.
 */
export function* reclaimSpace(database: Database): Generator<void> {
  if (read(database, 'auto_vacuum') !== INCREMENTAL_VACUUM) {
    if (usedDatabaseBytes(database) > MAX_REBUILT_BYTES) return
    database.exec(`PRAGMA auto_vacuum = ${INCREMENTAL_VACUUM}; VACUUM`)
  }
  for (let free = read(database, 'freelist_count'); free > 0; free -= PAGES_PER_STEP) {
    database.exec(`PRAGMA incremental_vacuum(${PAGES_PER_STEP})`)
    yield
  }
  // A backup may be reading the file. It then shrinks at a later checkpoint.
  const timeout = read(database, 'busy_timeout')
  database.pragma('busy_timeout = 0')
  try {
    checkpointWal(database, 'TRUNCATE')
  } finally {
    database.pragma(`busy_timeout = ${timeout}`)
  }
}

function read(database: Database, pragma: string): number {
  return Number(database.pragma(pragma, { simple: true }))
}
