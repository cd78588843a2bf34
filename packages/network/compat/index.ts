export type { /** @deprecated */ OnOffSetting as Switch } from '../src/init.ts'
export type {
  /** @deprecated */ MeshStorage as MeshMemory,
  /** @deprecated */ MeshStorageCipher as MemorySealing,
} from '../src/sealed-file.ts'
