// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link MeshStorage}. */
export type { MeshStorage as MeshMemory } from './sealed-file.ts'
/** @deprecated Use {@link MeshStorageCipher}. */
export type { MeshStorageCipher as MemorySealing } from './sealed-file.ts'
/** @deprecated Use {@link OnOff}. */
export type { OnOff as Switch } from './init.ts'
