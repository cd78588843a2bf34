/**
 * Encrypted storage on disk. All keys are derived from one store key.
 * - `openDatabase`: SQLite with migrations and rollback detection
 * - `createBlockStore`: content-addressed files within a size limit
 * - `createVault`: encrypted fields that are erased by destroying their key
 * - `appendOnlyTriggersSql`: SQL triggers that make a table append-only
 */

export { closeWhenSynced, commitInBackground, syncCommits, whenSynced } from '#background-commits'
export { openDatabase, pinCommits } from '#database'
export { appendOnlyTriggersSql, listPurges, type PurgeLogEntry, purgeRows } from './append-only.ts'
export { BlockIndex } from './blocks/block-index.ts'
export { type BlockStoreInit, createBlockStore, type ReservableBlockStore } from './blocks/block-store.ts'
export { splitStream } from './blocks/pieces.ts'
export {
  advanceGeneration,
  assertNotRolledBack,
  checkDatabase,
  type Database,
  getDatabaseFingerprint,
  type Migration,
} from './database.ts'
export { createDeferredSync, type DeferredSync } from './deferred-sync.ts'
export { deriveKey, KEY_BYTES } from './derive-key.ts'
export { fileDiskBytes, measureAllocationUnit } from './disk-usage.ts'
export { loadSqliteDriver, locateSqliteDriver } from './driver.ts'
export { writeDurably } from './durable-file.ts'
export type { DatabaseEncryptionOptions } from './encryption/sealed-database.ts'
export { isCorruption } from './errors.ts'
export { createFileCipher, type FileCipher } from './file-sealing.ts'
export { type FrozenDatabase, freezeDatabaseFiles } from './freeze-files.ts'
export type { DatabaseFingerprint } from './generations/fingerprint.ts'
export type { FolderRollbackRecord } from './generations/folder-record.ts'
export * from './generations/generations.ts'
export { lockDirectory } from './lock.ts'
export * from './migrations/index.ts'
export { type RowGroup, salvageDatabase } from './salvage.ts'
export * from './second-copy.ts'
export { reclaimSpace, usedDatabaseBytes } from './space.ts'
export { openStoreKey, saveStoreKey } from './store-key.ts'
export type { DamagedVaultKey } from './vault/damaged.ts'
export type { KeyWrapper } from './vault/epochs.ts'
export type { FieldLocation } from './vault/field.ts'
export { createVault, type Vault, type VaultComponents } from './vault/vault.ts'
