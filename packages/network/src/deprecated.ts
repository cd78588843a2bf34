// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link MeshStorage}. */
export type { MeshStorage as MeshMemory } from './sealed-file.ts'
/** @deprecated Use {@link MeshStorageCipher}. */
export type { MeshStorageCipher as MemorySealing } from './sealed-file.ts'
/** @deprecated Use {@link OnOffSetting}. */
export type { OnOffSetting as Switch } from './init.ts'
