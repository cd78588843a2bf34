/**
 * Removes the dependencies' `engines` fields from package-lock.json. npm compares them with the system's Node and
 * then warns or skips optional packages, although they all run on the Node that is installed with them. package.json
 * states the version that npm itself needs.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const LOCK = fileURLToPath(new URL('../package-lock.json', import.meta.url))

const lock: { packages: Record<string, { engines?: unknown }> } = JSON.parse(readFileSync(LOCK, 'utf8'))
for (const [path, entry] of Object.entries(lock.packages))
  if (path.includes('node_modules/')) delete entry.engines
writeFileSync(LOCK, `${JSON.stringify(lock, null, 2)}\n`)
