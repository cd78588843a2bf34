export {
  /** @deprecated */ appendOnlyTriggersSql as appendOnly,
  /** @deprecated */ listPurges as purges,
  /** @deprecated */ type PurgeLogEntry as PurgeRecord,
  /** @deprecated */ purgeRows as purge,
} from '../src/append-only.ts'
export { /** @deprecated */ splitStream as cut } from '../src/blocks/pieces.ts'
export {
  /** @deprecated */ advanceGeneration as advance,
  /** @deprecated */ assertNotRolledBack as checkNotOlder,
  /** @deprecated */ getDatabaseFingerprint as fingerprint,
} from '../src/database.ts'
export {
  /** @deprecated */ createDeferredSync as createLateLog,
  /** @deprecated */ type DeferredSync as LateLog,
} from '../src/deferred-sync.ts'
export type {
  /** @deprecated */ DatabaseEncryptionOptions as Sealing,
} from '../src/encryption/sealed-database.ts'
export {
  /** @deprecated */ createFileCipher as fileSealing,
  /** @deprecated */ type FileCipher as FileSealing,
} from '../src/file-sealing.ts'
export {
  /** @deprecated */ type FrozenDatabase as StillDatabase,
  /** @deprecated */ freezeDatabaseFiles as holdStill,
} from '../src/freeze-files.ts'
export type { /** @deprecated */ DatabaseFingerprint as Fingerprint } from '../src/generations/fingerprint.ts'
export type {
  /** @deprecated */ FolderRollbackRecord as FolderRecord,
} from '../src/generations/folder-record.ts'
export {
  /** @deprecated */ type GenerationsFile as Generations,
  /** @deprecated */ openGenerationsFile as openGenerations,
  /** @deprecated */ type RecordedGeneration as SeenGeneration,
} from '../src/generations/generations.ts'
export type { /** @deprecated */ DamagedVaultKey as DamagedKey } from '../src/vault/damaged.ts'
export type { /** @deprecated */ KeyWrapper as KeyWrapping } from '../src/vault/epochs.ts'
export type { /** @deprecated */ FieldLocation as FieldPlace } from '../src/vault/field.ts'
