/**
 * Compares the CPU time of encrypted and plaintext databases for batched inserts, cached reads and uncached reads.
 * Alternative ciphers are measured for comparison. `node packages/store/bench/databases.ts`.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { benchmarkSize } from '@askee/core/testing'
import SQLite from 'better-sqlite3-multiple-ciphers'
import { openDatabase } from '../src/index.ts'

type Kind = 'plain' | 'sealed' | 'chacha20' | 'sqlcipher'

/** Operations per CPU second. */
export interface DatabaseOperationRates {
  readonly insert: number
  readonly get: number
  /** The rate of reads with a cache of only 100 pages, so that nearly every read decrypts a page. */
  readonly coldGet: number
  /** The rate of single-row transactions, not counting time spent waiting for the disk. */
  readonly commit: number
}

const ROWS = benchmarkSize(20_000, 1_000)
const COMMITS = benchmarkSize(200, 2)
const BATCH = 1_000
const VALUE = new Uint8Array(200).fill(7)
const KEY = new Uint8Array(32).fill(7)
const SCHEMA = [{ version: 1, sql: 'CREATE TABLE pairs (key TEXT PRIMARY KEY, value BLOB NOT NULL) STRICT' }]
/** Coprime with `ROWS`, so that stepping visits every row in a scattered order. */
const STEP = 7_919

/** Runs one round of the benchmark on a new database. */
export function measureDatabaseThroughput(kind: Kind): DatabaseOperationRates {
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  const database = open(kind, join(folder, 'bench.db'))
  const insert = database.prepare('INSERT INTO pairs VALUES (?, ?)')
  const select = database.prepare('SELECT value FROM pairs WHERE key = ?')
  const key = (i: number): string => `key ${(i * STEP) % ROWS}`
  const batch = database.transaction((from: number) => {
    for (let i = from; i < from + BATCH; i++) insert.run(key(i), VALUE)
  })
  const readAll = (): void => {
    for (let i = 0; i < ROWS; i++) select.get(key(i * 3))
  }
  try {
    const inserted = rate(ROWS, () => {
      for (let from = 0; from < ROWS; from += BATCH) batch(from)
    })
    readAll()
    const get = rate(ROWS, readAll)
    database.pragma('cache_size = 100')
    const coldGet = rate(ROWS, readAll)
    const commit = rate(COMMITS, () => {
      for (let i = 0; i < COMMITS; i++) insert.run(`single ${i}`, VALUE)
    })
    return { insert: inserted, get, coldGet, commit }
  } finally {
    database.close()
    rmSync(folder, { recursive: true })
  }
}

function open(kind: Kind, path: string): SQLite {
  if (kind === 'plain') return openDatabase(path, SCHEMA)
  if (kind === 'sealed') return openDatabase(path, SCHEMA, { key: KEY })
  const database = new SQLite(path)
  database.pragma(`cipher = '${kind}'`)
  database.key(Buffer.concat([Buffer.from('raw:'), KEY]))
  database.pragma('journal_mode = WAL')
  database.pragma('synchronous = FULL')
  for (const { sql } of SCHEMA) database.exec(sql)
  return database
}

function rate(operations: number, body: () => void): number {
  const before = process.cpuUsage()
  body()
  const { user, system } = process.cpuUsage(before)
  return (operations * 1e6) / (user + system)
}

export const median = (values: readonly number[]): number =>
  [...values].sort((a, b) => a - b)[values.length >> 1] as number

/** Benchmarks each kind of database in turn for `rounds` rounds, and returns the median rates. */
export function compareDatabaseThroughputs(
  rounds: number,
  kinds: readonly Kind[] = ['plain', 'sealed'],
): Map<Kind, DatabaseOperationRates> {
  const samples = new Map<Kind, DatabaseOperationRates[]>(kinds.map((kind) => [kind, []]))
  for (let i = 0; i < rounds; i++)
    for (const kind of kinds) samples.get(kind)?.push(measureDatabaseThroughput(kind))
  const middle = (all: DatabaseOperationRates[], figure: keyof DatabaseOperationRates) =>
    median(all.map((one) => one[figure]))
  return new Map(
    [...samples].map(([kind, all]) => [
      kind,
      {
        insert: middle(all, 'insert'),
        get: middle(all, 'get'),
        coldGet: middle(all, 'coldGet'),
        commit: middle(all, 'commit'),
      },
    ]),
  )
}

if (import.meta.main) {
  const rates = compareDatabaseThroughputs(5, ['plain', 'sealed', 'chacha20', 'sqlcipher'])
  for (const [kind, { insert, get, coldGet, commit }] of rates) {
    const columns = [insert, get, coldGet, commit].map((value) => value.toFixed(0).padStart(9))
    process.stdout.write(`${kind.padEnd(10)} insert, get, cold get, commit: ${columns.join('')} per second\n`)
  }
}
