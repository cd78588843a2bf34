/** @deprecated Use {@link MeshStorageCipher}. */
/** @deprecated Use {@link MeshStorage}. */
export type { MeshStorage as MeshMemory, MeshStorageCipher as MemorySealing } from './sealed-file.ts'
