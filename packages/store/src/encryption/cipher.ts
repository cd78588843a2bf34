import type SQLite from 'better-sqlite3-multiple-ciphers'
import { deriveKey } from '../derive-key.ts'

/**
 * The cipher of encrypted databases. AEGIS-256 encrypts each page with its own nonce and authenticates the page together with its
 * number. It does not cover the file's first 24 bytes, which `file-header.ts` checks.
 */
const CIPHER = 'aegis'
const ALGORITHM = 'aegis-256'
const SALT_BYTES = 16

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

/**
 * Sets the key of a connection, which must be done before any other use. `rekey` instead encrypts every page of an open
 * plaintext database in one transaction.
 */
export function setConnectionKey(database: SQLite, key: DatabaseKey, method: 'key' | 'rekey' = 'key'): void {
  database.pragma(`cipher = '${CIPHER}'`)
  database.pragma(`algorithm = '${ALGORITHM}'`)
  // The driver's raw format of key and salt, for which it skips key stretching.
  const material = Buffer.concat([Buffer.from('raw:'), key.key, key.check])
  database[method](material)
  material.fill(0)
}
