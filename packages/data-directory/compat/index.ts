import type { StoredFile } from '../src/file-classes.ts'
import { DATA_ENTRIES, listBackedUpAs } from '../src/layout.ts'

/** @deprecated Use `DATA_ENTRIES`. */
export const DATABASE_FILES: Readonly<Record<string, StoredFile>> = Object.fromEntries(
  listBackedUpAs('database').map((key) => [DATA_ENTRIES[key].name, DATA_ENTRIES[key]]),
)
