import { existsSync, fstatSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs'
import { basename } from 'node:path'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { withDescriptor } from './durable-file.ts'
import { deriveDatabaseKey, setConnectionKey } from './encryption/cipher.ts'
import { PAGE_BYTES } from './encryption/file-header.ts'
import { asStoreError, isCorruption } from './errors.ts'

/** Without these tables the new database gets another ID, so it is refused until it is accepted. */
const GENERATION_TABLES = ['store_identity', 'store_generations', 'store_seen']

/** Rows that are valid only together: a row of `table`, and all rows of other tables whose `column` holds its `id`. */
export interface RowGroup {
  readonly table: string
  readonly column: string
}

/**
 * Copies the readable rows of an encrypted database into a new one at `target`. The damaged files are not changed.
 * @returns the tables that lost rows, or `all` if the schema is unreadable. The new database is then empty
 * @throws AskeeError `file/*`
 */
export function salvageDatabase(
  path: string,
  target: string,
  { key, group }: { readonly key: Uint8Array; readonly group?: RowGroup | undefined },
): readonly string[] | 'all' {
  const scratch = `${path}.tmp`
  const opened: SQLite[] = []
  const open = (file: string): SQLite => {
    const database = new SQLite(file)
    opened.push(database)
    setConnectionKey(database, deriveDatabaseKey(key, basename(path)))
    database.pragma('temp_store = MEMORY')
    database.pragma('foreign_keys = OFF')
    return database
  }
  try {
    for (const file of [scratch, target]) removeDatabase(file)
    for (const end of ['', '-wal']) if (existsSync(path + end)) copyReadablePages(path + end, scratch + end)
    const [from, to] = [open(scratch), open(target)]
    // Otherwise SQLite refuses a truncated file as a whole.
    from.unsafeMode(true).pragma('writable_schema = ON')
    return to.transaction(() => copyDatabase(from, to, group))()
  } catch (error) {
    throw asStoreError(target, error)
  } finally {
    for (const database of opened) database.close()
    removeDatabase(scratch)
  }
}

function removeDatabase(path: string): void {
  for (const end of ['', '-wal', '-shm', '-journal']) rmSync(path + end, { force: true })
}

/** Copies a file, with zeros in place of bad sectors. It fills up the last page, because the driver cannot open a file without one. */
function copyReadablePages(from: string, to: string): void {
  withDescriptor(openSync(from, 'r'), (source) =>
    withDescriptor(openSync(to, 'wx', 0o600), (target) => {
      const { size } = fstatSync(source)
      for (let at = 0; at < size; at += PAGE_BYTES) {
        const page = new Uint8Array(PAGE_BYTES)
        try {
          readSync(source, page, 0, page.byteLength, at)
        } catch {}
        writeFileSync(target, page)
      }
    }),
  )
}

/** Returns undefined if `read` meets a damaged page. */
function ifIntact<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (error) {
    if (isCorruption(error)) return undefined
    throw error
  }
}

function copyDatabase(from: SQLite, to: SQLite, group: RowGroup | undefined): readonly string[] | 'all' {
  const select = "SELECT type, name, sql FROM sqlite_master WHERE name NOT LIKE 'sqlite_%'"
  const found = ifIntact(() => from.prepare(select).all() as Record<'type' | 'name' | 'sql', string>[]) ?? []
  const schema = found.filter(({ name }) => !GENERATION_TABLES.includes(name))
  if (schema.length === 0) return 'all'
  const tables = schema.filter(({ type }) => type === 'table').map(({ name }) => name)
  for (const { sql } of schema) to.exec(sql)
  to.pragma(`user_version = ${from.pragma('user_version', { simple: true })}`)
  const incomplete = tables.filter((table) => !copyTable(from, to, table))
  if (group !== undefined && tables.includes(group.table))
    dropIncompleteGroups(from, to, group, tables, incomplete)
  return incomplete
}

function columnsOf(database: SQLite, table: string): { name: string; pk: number }[] {
  return database.pragma(`table_info("${table}")`) as { name: string; pk: number }[]
}

/** Copies the rows before the first damaged page and after the last. Returns whether none was damaged. */
function copyTable(from: SQLite, to: SQLite, table: string): boolean {
  const [{ wr: lacksRowId }] = to.pragma(`table_list("${table}")`) as [{ wr: number }]
  const columns = columnsOf(to, table).sort((a, b) => a.pk - b.pk)
  const keys = lacksRowId ? columns.filter(({ pk }) => pk > 0).map(({ name }) => `"${name}"`) : ['rowid']
  const names = [...(lacksRowId ? [] : keys), ...columns.map(({ name }) => `"${name}"`)]
  const insert = to.prepare(`INSERT OR IGNORE INTO "${table}" (${names}) VALUES (${names.map(() => '?')})`)
  return ['ASC', 'DESC'].some((direction) =>
    ifIntact(() => {
      const order = keys.map((key) => `${key} ${direction}`)
      const rows = from.prepare(`SELECT ${names} FROM "${table}" NOT INDEXED ORDER BY ${order}`)
      for (const row of rows.raw().safeIntegers().iterate()) insert.run(row)
      return true
    }),
  )
}

function dropIncompleteGroups(
  from: SQLite,
  to: SQLite,
  { table: parent, column }: RowGroup,
  tables: readonly string[],
  incomplete: readonly string[],
): void {
  const children = tables.filter((table) => columnsOf(to, table).some(({ name }) => name === column))
  for (const table of children.filter((child) => incomplete.includes(child))) {
    const count = `SELECT count(*) FROM "${table}" WHERE "${column}" = ?`
    for (const id of to.prepare(`SELECT id FROM "${parent}"`).pluck().all()) {
      if (ifIntact(() => from.prepare(count).pluck().get(id)) !== to.prepare(count).pluck().get(id))
        to.prepare(`DELETE FROM "${parent}" WHERE id = ?`).run(id)
    }
  }
  for (const table of children)
    to.exec(`DELETE FROM "${table}" WHERE "${column}" NOT IN (SELECT id FROM "${parent}")`)
}
