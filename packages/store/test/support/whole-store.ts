import { cpSync, readdirSync } from 'node:fs'
import { join, sep } from 'node:path'
import { type AskeeError, type Digest, systemClock, systemRandom, systemTimers, utf8 } from '@askee/core'
import { openSoftwareDeviceKey } from '@askee/keys'
import {
  createBlockStore,
  createVault,
  type Database,
  type DatabaseEncryptionOptions,
  openDatabase,
  openGenerationsFile,
  openStoreKey,
  VAULT_MIGRATIONS,
  type Vault,
} from '../../src/index.ts'

export const ROWS_TABLE_MIGRATIONS = [
  { version: 1, sql: 'CREATE TABLE n (x INTEGER PRIMARY KEY, text TEXT) STRICT; CREATE INDEX t ON n (text)' },
]
const FIELDS = [
  ...VAULT_MIGRATIONS,
  { version: 2, sql: 'CREATE TABLE fields (subject TEXT PRIMARY KEY, name BLOB NOT NULL) STRICT' },
]
const LOCATION = { record: 'fields', path: 'name', version: 0 }
const BLOCKS = [new Uint8Array(700).fill(1), new Uint8Array(300_000).fill(2)]

/** All parts of this package, wired together as in an agent. */
export interface TestStore {
  readonly rows: Database
  readonly fields: Database
  readonly vault: Vault
  readonly blocks: Awaited<ReturnType<typeof createBlockStore>>
  readonly reports: AskeeError[]
  /** The key and rollback record with which further databases can be opened in this store. */
  readonly sealing: DatabaseEncryptionOptions
  readonly deviceKey: Awaited<ReturnType<typeof openSoftwareDeviceKey>>
  close(): void
}

/**
 * Opens all parts of a store.
 * @param device the device key's file, which is outside the store
 */
export async function openTestStore(directory: string, device: string): Promise<TestStore> {
  const random = systemRandom
  const deviceKey = await openSoftwareDeviceKey({ path: device, random })
  const key = await openStoreKey({ deviceKey, random }, { path: join(directory, 'store-key') })
  const generations = openGenerationsFile({ random }, { path: join(directory, 'generations'), key })
  const rows = openDatabase(join(directory, 'rows.db'), ROWS_TABLE_MIGRATIONS, { key, generations })
  let fields: Database | undefined
  try {
    fields = openDatabase(join(directory, 'fields.db'), FIELDS, { key, generations })
    const reports: AskeeError[] = []
    const blocks = await createBlockStore(
      { clock: systemClock },
      {
        directory: join(directory, 'blocks'),
        maxBytes: 2 ** 30,
        sealing: { key, random },
        onDamaged: (error) => void reports.push(error),
      },
    )
    const vault = await createVault({
      database: fields,
      deviceKey,
      clock: systemClock,
      random,
      timers: systemTimers,
    })
    const [first, second] = [rows, fields]
    const close = (): void => {
      vault.close()
      first.close()
      second.close()
    }
    return { rows, fields, vault, blocks, reports, sealing: { key, generations }, deviceKey, close }
  } catch (error) {
    rows.close()
    fields?.close()
    throw error
  }
}

export function addRow(store: TestStore, x: number): void {
  store.rows.prepare('INSERT INTO n VALUES (?, ?)').run(x, `text of row ${x}`)
}

export function addField(store: TestStore, subject: string): void {
  const sealed = store.vault.seal(subject, LOCATION, utf8(`name of ${subject}`))
  store.fields.prepare('INSERT INTO fields VALUES (?, ?)').run(subject, sealed)
}

export async function fillWithSampleData(store: TestStore, count: number): Promise<Digest[]> {
  store.rows.transaction(() => {
    for (let i = 0; i < count; i++) addRow(store, i)
  })()
  for (let i = 0; i < count; i += 10) addField(store, `s${i}`)
  return Promise.all(BLOCKS.map((bytes) => store.blocks.put(bytes)))
}

/** Reads everything in the store. Missing blocks are null. */
export async function readStoreContents(store: TestStore, digests: readonly Digest[]): Promise<unknown> {
  const rows = store.rows.prepare('SELECT x, text FROM n ORDER BY x').all()
  const texts = store.rows.prepare('SELECT text FROM n INDEXED BY t ORDER BY text').pluck().all()
  const sealed = store.fields.prepare('SELECT subject, name FROM fields ORDER BY subject').all() as {
    subject: string
    name: Uint8Array
  }[]
  const fields = sealed.map(({ subject, name }) => [
    subject,
    Buffer.from(store.vault.open(subject, LOCATION, name)).toString(),
  ])
  const blocks = await Promise.all(
    digests.map(async (digest) => {
      const bytes = await store.blocks.get(digest)
      return bytes === undefined ? null : Buffer.from(bytes).toString('base64')
    }),
  )
  return { rows, texts, fields, blocks }
}

/** The relative paths of all files under a folder. */
export function listFilesRecursively(directory: string): string[] {
  return readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((one) => one.isFile())
    .map((one) =>
      join(one.parentPath, one.name)
        .slice(directory.length + 1)
        .replaceAll(sep, '/'),
    )
    .sort()
}

/** Copies a store's files. If the store is open, the copy is what a crash would leave. */
export function copyStoreFiles(directory: string, to: string): void {
  cpSync(directory, to, { recursive: true })
}
