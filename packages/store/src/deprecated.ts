export {
  /** @deprecated */ appendOnlyTriggersSql as appendOnly,
  /** @deprecated */ listPurges as purges,
  /** @deprecated */ type PurgeLogEntry as PurgeRecord,
  /** @deprecated */ purgeRows as purge,
} from './append-only.ts'
export { /** @deprecated */ splitStream as cut } from './blocks/pieces.ts'
export {
  /** @deprecated */ advanceGeneration as advance,
  /** @deprecated */ assertNotRolledBack as checkNotOlder,
  /** @deprecated */ getDatabaseFingerprint as fingerprint,
} from './database.ts'
export {
  /** @deprecated */ createDeferredSync as createLateLog,
  /** @deprecated */ type DeferredSync as LateLog,
} from './deferred-sync.ts'
export type { /** @deprecated */ DatabaseEncryptionOptions as Sealing } from './encryption/sealed-database.ts'
export {
  /** @deprecated */ createFileCipher as fileSealing,
  /** @deprecated */ type FileCipher as FileSealing,
} from './file-sealing.ts'
export {
  /** @deprecated */ type FrozenDatabase as StillDatabase,
  /** @deprecated */ freezeDatabaseFiles as holdStill,
} from './freeze-files.ts'
export type { /** @deprecated */ DatabaseFingerprint as Fingerprint } from './generations/fingerprint.ts'
export type { /** @deprecated */ FolderRollbackRecord as FolderRecord } from './generations/folder-record.ts'
export {
  /** @deprecated */ type GenerationsFile as Generations,
  /** @deprecated */ openGenerationsFile as openGenerations,
  /** @deprecated */ type RecordedGeneration as SeenGeneration,
} from './generations/generations.ts'
export type { /** @deprecated */ DamagedVaultKey as DamagedKey } from './vault/damaged.ts'
export type { /** @deprecated */ KeyWrapper as KeyWrapping } from './vault/epochs.ts'
export type { /** @deprecated */ FieldLocation as FieldPlace } from './vault/field.ts'
