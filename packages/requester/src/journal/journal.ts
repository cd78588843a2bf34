import { type CampaignId, type Digest, digestOf, type NodeId, type Timestamp } from '@askee/core'
import { commitInBackground, type Database, reclaimSpace, usedDatabaseBytes } from '@askee/store'
import type { CampaignSummary } from '../api.ts'
import { JournalCallIndex } from '../campaigns/call-index.ts'
import { JobCatalog } from '../campaigns/catalog.ts'
import { restoreState, type StateRecord } from '../coordinator/records.ts'
import type { CoordinatorConfig, CoordinatorState } from '../coordinator/state/state.ts'
import { runGeneratorToEnd } from './generators.ts'

/** One campaign's changes in one group commit. Written atomically. */
export interface JournalEntry {
  readonly campaign: CampaignId
  /** The current values of the changed parts of the campaign's state. */
  readonly records: readonly StateRecord[]
  readonly outputs: readonly Uint8Array[]
  /** Digests of outputs that are already on disk as separate files. */
  readonly files: readonly Digest[]
  readonly documents: readonly SignedEvidence[]
  readonly judgements: readonly { readonly node: NodeId; readonly verdict: 'agreed' | 'dissented' }[]
}

/** A worker's signed document, or a fraud proof built from such documents. */
export interface SignedEvidence {
  readonly kind: 'commitment' | 'receipts' | 'proof'
  readonly bytes: Uint8Array
}

export interface JournaledCampaign {
  readonly id: CampaignId
  readonly manifest: Uint8Array
  readonly submitted: Timestamp
  readonly state: CoordinatorState
  /** Whether the campaign has ended and `tidy` has deleted its data, except for inputs, results and evidence. */
  readonly isTidy: boolean
}

/** All that a start needs of a campaign that has ended and is fully settled. */
export interface ArchivedCampaign {
  readonly summary: CampaignSummary
  /** The nodes that registered for it. */
  readonly nodes: readonly NodeId[]
}

/** The id differs from the manifest's if the campaign is a copy. */
export type JournaledManifest = Pick<JournaledCampaign, 'id' | 'manifest'>

export interface JournaledKey {
  readonly id: CampaignId
  readonly key: string
}

type Blob = readonly [Digest, Uint8Array]

/** Rows read or written per transaction. */
const PAGE_SIZE = 500

/**
 * The requester's durable state: its decisions and the data that they refer to. A decision is written before its effects run.
 * Decisions are stored rather than recomputed from events, so they stay valid when a new version changes the rules.
 */
export interface Journal {
  readonly catalog: JobCatalog
  readonly calls: JournalCallIndex
  /** Writes a new campaign, yielding between transactions. The campaign exists only once the last one has committed. */
  create(
    campaign: Omit<JournaledCampaign, 'state' | 'isTidy'> & { readonly idempotencyKey?: string | undefined },
    config: CoordinatorConfig,
    blobs: readonly Blob[],
    /** Writes more in the transaction that creates the campaign. */
    alongside?: () => void,
  ): Generator<void>
  /** Writes all entries in one transaction (group commit). */
  append(entries: readonly JournalEntry[]): void
  /**
   * All campaigns, oldest first. Of a tidy campaign with a stored summary, only that is read. The others are read lazily, because
   * together they may not fit in memory.
   */
  load(): Iterable<JournaledCampaign | (ArchivedCampaign & Pick<JournaledCampaign, 'id'>)>
  /** Stores a summary without waiting for the disk. If it is lost, `load` returns the whole campaign. */
  archive(campaign: ArchivedCampaign): void
  /** The idempotency key of each campaign that has one. */
  idempotencyKeys(): Iterable<JournaledKey>
  /** Reads a campaign, yielding after each page of records. */
  reading(campaign: CampaignId): Generator<void, JournaledCampaign>
  state(campaign: CampaignId): CoordinatorState
  blob(campaign: CampaignId, digest: Digest): Uint8Array | undefined
  holds(campaign: CampaignId, digest: Digest): boolean
  blobSize(campaign: CampaignId, digest: Digest): number | undefined
  /** Whether this output of the campaign is stored as a separate file. */
  hasFile(campaign: CampaignId, digest: Digest): boolean
  /** Digests of all outputs that are stored as separate files. */
  files(): Iterable<Digest>
  document(campaign: CampaignId, digest: Digest): Uint8Array | undefined
  /** Deletes an ended campaign's data, except its results, its evidence and `inputs`. Yields between transactions. */
  tidy(
    campaign: CampaignId,
    state: CoordinatorState,
    ended?: Timestamp,
    inputs?: Iterable<Digest>,
  ): Generator<void>
  manifests(): JournaledManifest[]
  /** Deletes campaigns atomically. Their data stays until `purge` or the next `load`. */
  delete(campaigns: readonly CampaignId[]): void
  /** Deletes the data of deleted campaigns and shrinks the file. Yields between transactions. */
  purge(campaigns: readonly CampaignId[]): Generator<void>
  /** The journal's size, or 0 if it has no campaign. */
  usedBytes(): number
}

/** The tables with a campaign's data, each with the column that identifies a row within the campaign. */
const CAMPAIGN_TABLES = Object.entries({
  blobs: 'digest',
  call_keys: 'key',
  calls: 'campaign',
  documents: 'digest',
  exit_codes: 'digest',
  records: 'key',
  rejections: 'task',
  task_names: 'campaign',
  task_rows: 'campaign',
})
/** Rows deleted per transaction. Deleted pages are overwritten, so a large one would need space that a full disk lacks. */
const PURGE_ROWS = 100

/** Creates a journal in a database that was opened with `JOURNAL_MIGRATIONS`. */
export function createJournal(database: Database): Journal {
  const catalog = new JobCatalog(database)
  const selectAny = database.prepare('SELECT 1 FROM campaigns LIMIT 1')
  const insertCampaign = database.prepare(
    'INSERT INTO campaigns (id, manifest, config, submitted) VALUES (?, ?, ?, ?)',
  )
  const putRecord = database.prepare('INSERT OR REPLACE INTO records (campaign, key, value) VALUES (?, ?, ?)')
  const deleteRecord = database.prepare('DELETE FROM records WHERE campaign = ? AND key = ?')
  const insertBlob = database.prepare(
    'INSERT OR IGNORE INTO blobs (campaign, digest, bytes) VALUES (?, ?, ?)',
  )
  const insertFile = database.prepare('INSERT OR IGNORE INTO files (campaign, digest) VALUES (?, ?)')
  const insertDocument = database.prepare(
    'INSERT OR IGNORE INTO documents (campaign, digest, kind, document) VALUES (?, ?, ?, ?)',
  )
  const judge = database.prepare(
    `INSERT INTO conduct (node, agreed, decided) VALUES (@node, @agreed, 1)
     ON CONFLICT (node) DO UPDATE SET agreed = agreed + excluded.agreed, decided = decided + 1`,
  )
  const selectByDigest = (what: string) =>
    database.prepare(`SELECT ${what} WHERE campaign = ? AND digest = ?`).pluck()
  const selectBlob = selectByDigest('bytes FROM blobs')
  const hasBlob = selectByDigest('1 FROM blobs')
  const sizeOfBlob = selectByDigest('length(bytes) FROM blobs')
  const hasFile = selectByDigest('1 FROM files')
  const selectDocument = selectByDigest('document FROM documents')
  const selectFiles = database.prepare('SELECT DISTINCT digest FROM files').pluck()
  const selectRecords = database.prepare(
    `SELECT key, value FROM records WHERE campaign = ? AND key > ? ORDER BY key LIMIT ${PAGE_SIZE}`,
  )
  const selectCampaign = database.prepare('SELECT config FROM campaigns WHERE id = ?')
  const selectOrphans = database
    .prepare('SELECT id FROM orphans WHERE id NOT IN (SELECT id FROM campaigns)')
    .pluck()
  const insertOrphan = database.prepare('INSERT OR IGNORE INTO orphans VALUES (?)')
  const deleteOrphan = database.prepare('DELETE FROM orphans WHERE id = ?')
  const putSummary = database.prepare('UPDATE campaigns SET summary = ? WHERE id = ?')
  const selectKeys = database.prepare(
    "SELECT id, config ->> 'idempotencyKey' AS key FROM campaigns WHERE key IS NOT NULL",
  )
  const bytesOf = (value: unknown): Uint8Array | undefined =>
    value === undefined ? undefined : new Uint8Array(value as Uint8Array)

  function* recordsOf(id: CampaignId): Generator<StateRecord[]> {
    for (let after = ''; ;) {
      const page = selectRecords.all(id, after) as StateRecord[]
      const last = page.at(-1)
      if (last === undefined) return
      yield page
      after = last.key
    }
  }

  function* stateOf(id: CampaignId): Generator<void, CoordinatorState> {
    const row = selectCampaign.get(id) as { config: string }
    const { idempotencyKey: _, ...config } = JSON.parse(row.config)
    return yield* restoreState(config, recordsOf(id))
  }

  function* reading(id: CampaignId): Generator<void, JournaledCampaign> {
    const row = database.prepare('SELECT manifest, submitted, tidy FROM campaigns WHERE id = ?').get(id)
    const { manifest, submitted, tidy } = row as { manifest: Uint8Array; submitted: number; tidy: number }
    const state = yield* stateOf(id)
    return { id, manifest: Uint8Array.from(manifest), submitted, state, isTidy: tidy === 1 }
  }

  const writeEntry = (entry: JournalEntry): void => {
    const { campaign } = entry
    for (const { key, value } of entry.records) {
      if (value === null) deleteRecord.run(campaign, key)
      else putRecord.run(campaign, key, value)
    }
    // Replicas of one task mostly give the same output.
    const outputs = new Map(entry.outputs.map((bytes) => [digestOf(bytes), bytes]))
    for (const [digest, bytes] of outputs) {
      insertBlob.run(campaign, digest, bytes)
      catalog.recordExitCode(campaign, digest, bytes)
    }
    for (const digest of entry.files) insertFile.run(campaign, digest)
    for (const { kind, bytes } of entry.documents) insertDocument.run(campaign, digestOf(bytes), kind, bytes)
    for (const { node, verdict } of entry.judgements)
      judge.run({ node, agreed: verdict === 'agreed' ? 1 : 0 })
  }

  function* deleteData(campaigns: readonly unknown[]): Generator<void> {
    for (const [table, key] of CAMPAIGN_TABLES) {
      const some = `SELECT ${key} FROM ${table} WHERE campaign = @id LIMIT ${PURGE_ROWS}`
      const drop = database.prepare(`DELETE FROM ${table} WHERE campaign = @id AND ${key} IN (${some})`)
      for (const id of campaigns) while (drop.run({ id }).changes > 0) yield
    }
    if (campaigns.length === 0) return
    database.transaction(() => {
      for (const id of campaigns) deleteOrphan.run(id)
    })()
  }

  return {
    catalog,
    calls: new JournalCallIndex(database),
    manifests: () =>
      (database.prepare('SELECT id, manifest FROM campaigns').all() as JournaledManifest[]).map(
        ({ id, manifest }) => ({ id, manifest: Uint8Array.from(manifest) }),
      ),
    delete: database.transaction((campaigns) => {
      for (const id of campaigns) {
        database.prepare('DELETE FROM campaigns WHERE id = ?').run(id)
        database.prepare('DELETE FROM files WHERE campaign = ?').run(id)
      }
    }),
    *purge(campaigns) {
      yield* deleteData(campaigns)
      yield* reclaimSpace(database)
    },
    usedBytes: () => (selectAny.get() === undefined ? 0 : usedDatabaseBytes(database)),
    *create(campaign, config, blobs, alongside) {
      const last = Math.max(0, Math.ceil(blobs.length / PAGE_SIZE) - 1) * PAGE_SIZE
      // The key is part of the campaign's row, so a crash leaves both or neither.
      const settings = JSON.stringify({ ...config, idempotencyKey: campaign.idempotencyKey })
      const write = database.transaction((from: number) => {
        for (const [digest, bytes] of blobs.slice(from, from + PAGE_SIZE))
          insertBlob.run(campaign.id, digest, bytes)
        if (from < last) return void insertOrphan.run(campaign.id)
        insertCampaign.run(campaign.id, campaign.manifest, settings, campaign.submitted)
        alongside?.()
      })
      for (let from = 0; from <= last; from += PAGE_SIZE) {
        write(from)
        yield
      }
    },
    append: database.transaction((entries) => {
      for (const entry of entries) writeEntry(entry)
    }),
    *load() {
      // Clean up after a crash during `create`, `purge` or a copy.
      runGeneratorToEnd(deleteData(selectOrphans.all()))
      const rows = database
        .prepare('SELECT id, iif(tidy, summary, NULL) AS summary FROM campaigns ORDER BY submitted, id')
        .all() as { id: CampaignId; summary: string | null }[]
      for (const { id, summary } of rows)
        yield summary === null ? runGeneratorToEnd(reading(id)) : { id, ...JSON.parse(summary) }
    },
    archive(campaign) {
      commitInBackground(database, () => putSummary.run(JSON.stringify(campaign), campaign.summary.id))
    },
    idempotencyKeys: () => selectKeys.all() as JournaledKey[],
    reading,
    state: (id) => runGeneratorToEnd(stateOf(id)),
    blob: (campaign, digest) => bytesOf(selectBlob.get(campaign, digest)),
    holds: (campaign, digest) => hasBlob.get(campaign, digest) !== undefined,
    blobSize: (campaign, digest) => sizeOfBlob.get(campaign, digest) as number | undefined,
    hasFile: (campaign, digest) => hasFile.get(campaign, digest) !== undefined,
    files: () => selectFiles.all() as Digest[],
    document: (campaign, digest) => bytesOf(selectDocument.get(campaign, digest)),
    *tidy(campaign, state, ended, inputs) {
      const keptInputs = new Set(inputs)
      const accepted = new Set(
        state.tasks.flatMap(({ outcome }) => (outcome?.kind === 'accepted' ? [outcome.vote.output] : [])),
      )
      const evidence = new Set(state.accusations.flatMap((accusation) => accusation.evidence))
      const isKept = {
        blobs: (digest: Digest) => accepted.has(digest) || keptInputs.has(digest),
        files: (digest: Digest) => accepted.has(digest),
        documents: (digest: Digest, kind: unknown) => kind !== 'commitment' || evidence.has(digest),
      }
      for (const table of ['blobs', 'files', 'documents'] as const) {
        const kind = table === 'documents' ? 'kind' : 'NULL'
        const select = database.prepare(
          `SELECT digest, ${kind} AS kind FROM ${table} WHERE campaign = ? AND digest > ? ORDER BY digest LIMIT ${PAGE_SIZE}`,
        )
        const drop = database.prepare(`DELETE FROM ${table} WHERE campaign = ? AND digest = ?`)
        const dropSome = database.transaction((digests: readonly Digest[]) => {
          for (const digest of digests) drop.run(campaign, digest)
        })
        for (let after = ''; ;) {
          const page = select.all(campaign, after) as { digest: Digest; kind: unknown }[]
          dropSome(
            page.filter(({ digest, kind }) => !isKept[table](digest, kind)).map(({ digest }) => digest),
          )
          const last = page.at(-1)
          if (last === undefined) break
          after = last.digest
          yield
        }
      }
      database.prepare('UPDATE campaigns SET tidy = 1, ended = ? WHERE id = ?').run(ended ?? null, campaign)
    },
  }
}
