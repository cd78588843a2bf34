/** Writes the sources that are generated from the language files. */
import { mkdirSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { generateSources } from './catalogs.ts'

for (const [path, content] of generateSources()) {
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
}
