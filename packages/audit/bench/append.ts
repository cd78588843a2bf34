/**
 * Measures the CPU time of appending events to the encrypted audit log, both in batches and one per transaction. The baseline is
 * plain SQL inserts of equally large rows and batches. Run `node packages/audit/bench/append.ts`.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type AuditEvent, systemClock, systemRandom, systemTimers } from '@askee/core'
import { benchmarkSize } from '@askee/core/testing'
import { AUDIT_MIGRATIONS, createVault, type Database, openDatabase } from '@askee/store'
import { type AuditLog, createAuditLog } from '../src/index.ts'

const EVENTS = benchmarkSize(5_000, 500)
/** Events per transaction, equal to the audit log's maximum batch size. */
const BATCH = 500
const SINGLE = benchmarkSize(300, 2)
/** Number of distinct subjects, each with its own key. */
const SUBJECTS = 50
const ENTRY = new Uint8Array(100).fill(7)
const SEALED = new Uint8Array(220).fill(7)
const KEY = new Uint8Array(32).fill(7)
const PLAIN_DEVICE = {
  wrap: async (secret: Uint8Array) => secret,
  unwrap: async (wrapped: Uint8Array) => wrapped,
}
const RAW = [
  {
    version: 1,
    sql: `CREATE TABLE entries (idx INTEGER PRIMARY KEY, entry BLOB NOT NULL) STRICT;
          CREATE TABLE contents (idx INTEGER PRIMARY KEY, subject TEXT, action TEXT, at INTEGER, sealed BLOB) STRICT;`,
  },
]

/** Throughput of each variant, in events per CPU second. */
export interface LogAppendRates {
  readonly log: number
  /** Events appended to the audit log per CPU second, with one transaction per event. */
  readonly single: number
  /** Events stored per CPU second by plain SQL inserts, without hashing or encryption. */
  readonly raw: number
}

/** Measures append throughput and returns each variant's median over `rounds` rounds. */
export async function measureLogAppendRates(rounds = benchmarkSize(5, 1)): Promise<LogAppendRates> {
  const samples: LogAppendRates[] = []
  for (let i = 0; i < rounds; i++) {
    samples.push({
      log: await withLog((log) => rate(EVENTS, () => appendAll(log))),
      single: await withLog((log) => rate(SINGLE, () => appendEach(log))),
      raw: await withDatabase(openRaw, (database) => rate(EVENTS, async () => insertAll(database))),
    })
  }
  const middle = (figure: keyof LogAppendRates): number =>
    samples.map((one) => one[figure]).sort((a, b) => a - b)[samples.length >> 1] as number
  return { log: middle('log'), single: middle('single'), raw: middle('raw') }
}

function sampleEvent(number: number): AuditEvent {
  const content = { number, fuel: 123_456, text: 'folding of proteins' }
  return { action: 'consent.used', subject: `consent-${number % SUBJECTS}`, outcome: 'done', content }
}

async function appendAll(log: AuditLog): Promise<void> {
  for (let from = 0; from < EVENTS; from += BATCH) {
    await Promise.all(Array.from({ length: BATCH }, (_, i) => log.append(sampleEvent(from + i))))
  }
}

async function appendEach(log: AuditLog): Promise<void> {
  for (let i = 0; i < SINGLE; i++) await log.append(sampleEvent(i))
}

function insertAll(database: Database): void {
  const entry = database.prepare('INSERT INTO entries VALUES (?, ?)')
  const content = database.prepare('INSERT INTO contents VALUES (?, ?, ?, ?, ?)')
  const batch = database.transaction((from: number) => {
    for (let i = from; i < from + BATCH; i++) {
      entry.run(i, ENTRY)
      content.run(i, `consent-${i % SUBJECTS}`, 'consent.used', i, SEALED)
    }
  })
  for (let from = 0; from < EVENTS; from += BATCH) batch(from)
}

function withLog(body: (log: AuditLog) => Promise<number>): Promise<number> {
  const open = (path: string): Database => openDatabase(path, AUDIT_MIGRATIONS, { key: KEY })
  return withDatabase(open, async (database) => {
    const parts = { database, clock: systemClock, random: systemRandom }
    const vault = await createVault({ ...parts, deviceKey: PLAIN_DEVICE, timers: systemTimers })
    return body(createAuditLog({ ...parts, vault }, { subjectKey: KEY }))
  })
}

const openRaw = (path: string): Database => openDatabase(path, RAW)

async function withDatabase(
  open: (path: string) => Database,
  body: (database: Database) => Promise<number>,
): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'askee-bench-'))
  const database = open(join(folder, 'bench.db'))
  try {
    return await body(database)
  } finally {
    database.close()
    rmSync(folder, { recursive: true })
  }
}

async function rate(operations: number, body: () => Promise<void>): Promise<number> {
  const before = process.cpuUsage()
  await body()
  const { user, system } = process.cpuUsage(before)
  return (operations * 1e6) / (user + system)
}

if (import.meta.main) {
  const { log, single, raw } = await measureLogAppendRates()
  process.stdout.write(
    `log ${log.toFixed(0)}, one by one ${single.toFixed(0)}, bare inserts ${raw.toFixed(0)} acts a second of processor time\n`,
  )
}
