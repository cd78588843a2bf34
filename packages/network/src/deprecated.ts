export type { /** @deprecated */ OnOffSetting as Switch } from './init.ts'
export type {
  /** @deprecated */ MeshStorage as MeshMemory,
  /** @deprecated */ MeshStorageCipher as MemorySealing,
} from './sealed-file.ts'
