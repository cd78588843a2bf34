// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link listPurges}. */
export { listPurges as purges } from './append-only.ts'
/** @deprecated Use {@link splitStream}. */
export { splitStream as cut } from './blocks/pieces.ts'
/** @deprecated Use {@link advanceGeneration}. */
export { advanceGeneration as advance } from './database.ts'
/** @deprecated Use {@link DeferredSync}. */
export type { DeferredSync as LateLog } from './deferred-sync.ts'
/** @deprecated Use {@link createDeferredSync}. */
export { createDeferredSync as createLateLog } from './deferred-sync.ts'
/** @deprecated Use {@link FrozenDatabase}. */
export type { FrozenDatabase as StillDatabase } from './freeze-files.ts'
/** @deprecated Use {@link freezeDatabaseFiles}. */
export { freezeDatabaseFiles as holdStill } from './freeze-files.ts'
/** @deprecated Use {@link RecordedGeneration}. */
export type { RecordedGeneration as SeenGeneration } from './generations/generations.ts'
/** @deprecated Use {@link FieldLocation}. */
export type { FieldLocation as FieldPlace } from './vault/field.ts'
/** @deprecated Use {@link appendOnlyTriggersSql}. */
export { appendOnlyTriggersSql as appendOnly } from './append-only.ts'
/** @deprecated Use {@link assertNotRolledBack}. */
export { assertNotRolledBack as checkNotOlder } from './database.ts'
/** @deprecated Use {@link DatabaseEncryptionOptions}. */
export type { DatabaseEncryptionOptions as Sealing } from './encryption/sealed-database.ts'
/** @deprecated Use {@link FileCipher}. */
export type { FileCipher as FileSealing } from './file-sealing.ts'
/** @deprecated Use {@link createFileCipher}. */
export { createFileCipher as fileSealing } from './file-sealing.ts'
/** @deprecated Use {@link FolderRollbackRecord}. */
export type { FolderRollbackRecord as FolderRecord } from './generations/folder-record.ts'
/** @deprecated Use {@link GenerationsFile}. */
export type { GenerationsFile as Generations } from './generations/generations.ts'
/** @deprecated Use {@link purgeRows}. */
export { purgeRows as purge } from './append-only.ts'
/** @deprecated Use {@link openGenerationsFile}. */
export { openGenerationsFile as openGenerations } from './generations/generations.ts'
/** @deprecated Use {@link getDatabaseFingerprint}. */
export { getDatabaseFingerprint as fingerprint } from './database.ts'
/** @deprecated Use {@link KeyWrapper}. */
export type { KeyWrapper as KeyWrapping } from './vault/epochs.ts'
/** @deprecated Use {@link PurgeLogEntry}. */
export type { PurgeLogEntry as PurgeRecord } from './append-only.ts'
/** @deprecated Use {@link DatabaseFingerprint}. */
export type { DatabaseFingerprint as Fingerprint } from './generations/fingerprint.ts'
/** @deprecated Use {@link DamagedVaultKey}. */
export type { DamagedVaultKey as DamagedKey } from './vault/damaged.ts'
