/** Writes the types of the messages. Run it after adding a message to an English file, or changing its arguments. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { declareTypes, PAGE_AREAS, WINDOW_AREAS } from './catalogs.ts'

for (const area of [...WINDOW_AREAS, ...PAGE_AREAS]) {
  const [path, content] = declareTypes(area)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}
