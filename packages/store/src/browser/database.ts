/** The variant of `../database.ts` for browsers: SQLite in the origin private file system. */
import { systemTimers } from '@askee/core'
import initSqlite, {
  type BindingSpec,
  type Database as Connection,
  type PreparedStatement,
  type SAHPoolUtil,
} from '@sqlite.org/sqlite-wasm'
import type { Database } from '../database.ts'
import type { DatabaseEncryptionOptions } from '../encryption/sealed-database.ts'
import { type Migration, migrateDatabase } from '../migrations/migrate.ts'

type Statement = Omit<ReturnType<Database['prepare']>, 'raw' | 'safeIntegers' | 'pluck'> & {
  pluck(): Statement
}

/** Files for four databases and their logs, and some temporary ones. */
const POOL_FILES = 10
const LOCK_POLL_MS = 100

let pool: SAHPoolUtil

/** Loads SQLite, and keeps all databases in `folder`, which must be at the root. Call it before `openDatabase`. */
export async function mountDatabases(folder: FileSystemDirectoryHandle, sqliteWasm: Blob): Promise<void> {
  const module = await WebAssembly.compile(await sqliteWasm.arrayBuffer())
  const instantiateWasm = (
    imports: WebAssembly.Imports,
    done: (instance: WebAssembly.Instance) => void,
  ): void => done(new WebAssembly.Instance(module, imports))
  const sqlite = await (initSqlite as (options: object) => ReturnType<typeof initSqlite>)({ instantiateWasm })
  await waitUntilUnlocked(await folder.getDirectoryHandle('databases', { create: true }))
  pool = await sqlite.installOpfsSAHPoolVfs({
    directory: `${folder.name}/databases`,
    initialCapacity: POOL_FILES,
  })
}

/** After a reload the previous worker holds its files for a moment. SQLite would then fail, and try to delete them all. */
async function waitUntilUnlocked(folder: FileSystemDirectoryHandle): Promise<void> {
  for await (const entry of folder.values()) {
    if (entry instanceof FileSystemDirectoryHandle) await waitUntilUnlocked(entry)
    else while (await isLocked(entry as FileSystemFileHandle)) await systemTimers.sleep(LOCK_POLL_MS)
  }
}

async function isLocked(file: FileSystemFileHandle): Promise<boolean> {
  try {
    const handle = await file.createSyncAccessHandle()
    handle.close()
    return false
  } catch (error) {
    if ((error as Error).name === 'NoModificationAllowedError') return true
    throw error
  }
}

export function openDatabase(
  name: string,
  migrations: readonly Migration[],
  sealing?: DatabaseEncryptionOptions,
): Database {
  if (sealing !== undefined) throw new TypeError('a browser has no encrypted databases')
  const database = new BrowserDatabase(new pool.OpfsSAHPoolDb(`/${name}`)) as unknown as Database
  // Without shared memory, a write-ahead log needs the exclusive mode.
  database.exec(`PRAGMA locking_mode = EXCLUSIVE; PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL;
    PRAGMA foreign_keys = ON; PRAGMA recursive_triggers = ON`)
  migrateDatabase(database, name, migrations)
  return database
}

/** The methods of better-sqlite3 that a volunteer uses. */
class BrowserDatabase {
  readonly #connection: Connection
  /** Statements are not garbage-collected, so each text is compiled only once. */
  readonly #statements = new Map<string, PreparedStatement>()

  constructor(connection: Connection) {
    this.#connection = connection
  }

  get open(): boolean {
    return this.#connection.isOpen()
  }

  exec(sql: string): void {
    this.#connection.exec(sql)
  }

  pragma(source: string): unknown {
    return this.#connection.selectValue(`PRAGMA ${source}`)
  }

  transaction<A extends unknown[], R>(body: (...args: A) => R): (...args: A) => R {
    return (...args) => this.#connection.savepoint(() => body(...args))
  }

  prepare(sql: string, isPlucked = false): Statement {
    const statement = this.#statements.get(sql) ?? this.#connection.prepare(sql)
    this.#statements.set(sql, statement)
    const all = (...parameters: unknown[]): unknown[] => {
      const rows: unknown[] = []
      try {
        if (parameters.length > 0) statement.bind(parameters as BindingSpec)
        while (statement.step()) rows.push(isPlucked ? statement.get(0) : statement.get({}))
        return rows
      } finally {
        statement.reset()
      }
    }
    return {
      all,
      get: (...parameters) => all(...parameters)[0],
      iterate: (...parameters) => all(...parameters).values(),
      pluck: () => this.prepare(sql, true),
      run: (...parameters) => {
        all(...parameters)
        const effects = this.prepare('SELECT changes() AS changes, last_insert_rowid() AS lastInsertRowid')
        return effects.get() as ReturnType<Statement['run']>
      },
    }
  }

  close(): void {
    this.#connection.close()
  }
}

/** A tab has no generations file, so it detects no rollback. */
export function pinCommits(_database: Database): void {}
