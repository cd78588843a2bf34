import {
  type CampaignId,
  type Digest,
  digestOf,
  type Fuel,
  type LeaseId,
  type Milliseconds,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import {
  commitInBackground,
  type DatabaseEncryptionOptions,
  LEDGER_MIGRATIONS,
  openDatabase,
  whenSynced,
} from '@askee/store'

/** Number of signed settlements to keep. Older settlements are deleted, but their credit stays in the totals. */
const KEPT_SETTLEMENTS = 10_000
const KEPT_MODULES = 64

/** An accepted settlement and the credit that it added. */
export interface AcceptedSettlement {
  readonly requester: NodeId
  readonly campaign: CampaignId
  readonly received: Timestamp
  readonly document: Uint8Array
  readonly credit: Fuel
}

/** The persistent record of this node's credit, CPU time, leases and saved tasks. */
export interface Ledger {
  /** Total credit per requester. */
  credit(): Map<NodeId, Fuel>
  /** Records a settlement. */
  take(settlement: AcceptedSettlement): void
  /** The newest signed settlements, newest first. */
  documents(): Uint8Array[]
  /** Total CPU time per requester. */
  worked(): Map<NodeId, Milliseconds>
  /** Adds CPU time to the totals. */
  addWorked(times: ReadonlyMap<NodeId, Milliseconds>): void
  /** Stores the record needed to resume a task, replacing any earlier one. */
  saveTask(lease: LeaseId, task: Uint8Array): void
  forgetTask(lease: LeaseId): void
  savedTasks(): { readonly lease: LeaseId; readonly task: Uint8Array }[]
  /** Stores the records of leases in one transaction. Null deletes a record. */
  saveLeases(changes: ReadonlyMap<LeaseId, Uint8Array | null>): void
  savedLeases(): { readonly lease: LeaseId; readonly record: Uint8Array }[]
  /** Stores the record of an instrumented module. Only the newest records are kept. */
  saveModule(key: Digest, record: Uint8Array): void
  savedModule(key: Digest): Uint8Array | undefined
  /** Resolves when all earlier writes are on disk. Until then they survive kill -9, but not a power cut. */
  synced(): Promise<void>
  close(): void
}

/** Opens or creates the ledger at a file path or `:memory:`. `sealing` encrypts the file. @throws AskeeError `store/*` */
export function openLedger(path: string, sealing?: DatabaseEncryptionOptions, open = openDatabase): Ledger {
  const database = open(path, LEDGER_MIGRATIONS, sealing && { ...sealing, late: true })
  const select = database.prepare('SELECT fuel FROM credit WHERE requester = ?').pluck()
  const upsert = database.prepare(
    'INSERT INTO credit (requester, fuel) VALUES (?, ?) ON CONFLICT (requester) DO UPDATE SET fuel = excluded.fuel',
  )
  const insert = database.prepare(
    `INSERT OR IGNORE INTO settlements (digest, requester, campaign, received, document)
     VALUES (?, ?, ?, ?, ?)`,
  )
  const prune = database.prepare(
    `DELETE FROM settlements WHERE sequence <= (SELECT max(sequence) FROM settlements) - ${KEPT_SETTLEMENTS}`,
  )
  const work = database.prepare(
    `INSERT INTO worked (requester, milliseconds) VALUES (?, ?)
     ON CONFLICT (requester) DO UPDATE SET milliseconds = milliseconds + excluded.milliseconds`,
  )
  const save = database.prepare('INSERT OR REPLACE INTO saved_tasks (lease, task) VALUES (?, ?)')
  const forget = database.prepare('DELETE FROM saved_tasks WHERE lease = ?')
  const saveLease = database.prepare('INSERT OR REPLACE INTO leases (lease, record) VALUES (?, ?)')
  const forgetLease = database.prepare('DELETE FROM leases WHERE lease = ?')
  const findModule = database.prepare('SELECT record FROM saved_modules WHERE key = ?').pluck()
  const all = <Row>(sql: string) => database.prepare(sql).all() as Row[]
  const transaction = <A extends unknown[]>(write: (...args: A) => void) => {
    const commit = database.transaction(write)
    return (...args: A): void => commitInBackground(database, () => commit(...args))
  }
  return {
    synced: () => whenSynced(database),
    saveModule: transaction((key: Digest, record: Uint8Array) => {
      database.prepare('INSERT OR REPLACE INTO saved_modules (key, record) VALUES (?, ?)').run(key, record)
      database.exec(
        `DELETE FROM saved_modules WHERE rowid <= (SELECT max(rowid) FROM saved_modules) - ${KEPT_MODULES}`,
      )
    }),
    savedModule: (key) => findModule.get(key) as Uint8Array | undefined,
    credit() {
      const rows = all<{ requester: NodeId; fuel: string }>('SELECT requester, fuel FROM credit')
      return new Map(rows.map(({ requester, fuel }) => [requester, BigInt(fuel) as Fuel]))
    },
    take: transaction(({ requester, campaign, received, document, credit }: AcceptedSettlement) => {
      const before = BigInt((select.get(requester) as string | undefined) ?? '0')
      upsert.run(requester, (before + credit).toString())
      insert.run(digestOf(document), requester, campaign, received, document)
      prune.run()
    }),
    documents() {
      const rows = database.prepare('SELECT document FROM settlements ORDER BY sequence DESC').pluck().all()
      return (rows as Uint8Array[]).map((bytes) => Uint8Array.from(bytes))
    },
    worked() {
      const rows = all<{ requester: NodeId; milliseconds: number }>(
        'SELECT requester, milliseconds FROM worked',
      )
      return new Map(rows.map(({ requester, milliseconds }) => [requester, milliseconds]))
    },
    addWorked: transaction((times: ReadonlyMap<NodeId, Milliseconds>) => {
      for (const [requester, time] of times) work.run(requester, time)
    }),
    saveTask: transaction((lease, task) => void save.run(lease, task)),
    forgetTask: transaction((lease) => void forget.run(lease)),
    savedTasks() {
      const rows = all<{ lease: LeaseId; task: Uint8Array }>('SELECT lease, task FROM saved_tasks')
      return rows.map(({ lease, task }) => ({ lease, task: Uint8Array.from(task) }))
    },
    saveLeases: transaction((changes: ReadonlyMap<LeaseId, Uint8Array | null>) => {
      for (const [lease, record] of changes) {
        if (record === null) forgetLease.run(lease)
        else saveLease.run(lease, record)
      }
    }),
    savedLeases() {
      const rows = all<{ lease: LeaseId; record: Uint8Array }>(
        'SELECT lease, record FROM leases ORDER BY rowid',
      )
      return rows.map(({ lease, record }) => ({ lease, record: Uint8Array.from(record) }))
    },
    close: () => database.close(),
  }
}
