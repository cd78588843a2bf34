import type SQLite from 'better-sqlite3-multiple-ciphers'
import { deriveKey } from '../derive-key.ts'

/**
 * The cipher of encrypted databases. AEGIS-256 encrypts each page with its own nonce and authenticates the page together with its
 * number. It does not cover the file's first 24 bytes, which `file-header.ts` checks.
 */
const CIPHER = 'aegis'
const ALGORITHM = 'aegis-256'
const SALT_BYTES = 16

/** The key of one database, with its key check value. */
export interface DatabaseKey {
  readonly key: Uint8Array
  /** The expected first 16 bytes of the database file, by which a wrong key is detected before any page is read. */
  readonly check: Uint8Array
}

/** Derives a database's key from the store key and the database's name, so that one database's file cannot pass for another's. */
export function deriveDatabaseKey(storeKey: Uint8Array, name: string): DatabaseKey {
  return {
    key: deriveKey(storeKey, `database/${name}`),
    check: deriveKey(storeKey, `database-check/${name}`).subarray(0, SALT_BYTES),
  }
}

/** Sets the key of a connection. It must be called before any other use. */
export function setConnectionKey(database: SQLite, key: DatabaseKey): void {
  configure(database)
  withMaterial(key, (material) => database.key(material))
}

/** Encrypts every page of an open plaintext database in one transaction. */
export function encryptAllPages(database: SQLite, key: DatabaseKey): void {
  configure(database)
  withMaterial(key, (material) => database.rekey(material))
}

function configure(database: SQLite): void {
  database.pragma(`cipher = '${CIPHER}'`)
  database.pragma(`algorithm = '${ALGORITHM}'`)
}

/**
 * Calls `use` with a buffer that holds the key and salt, and then zeroes the buffer. The buffer has the SQLite driver's raw key
 * format, for which the driver skips key stretching.
 */
function withMaterial(key: DatabaseKey, use: (material: Buffer) => void): void {
  const material = Buffer.concat([Buffer.from('raw:'), key.key, key.check])
  use(material)
  material.fill(0)
}
