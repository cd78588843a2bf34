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
