/**
 * Removes the dependencies' `engines` fields from package-lock.json. npm would compare these fields with the system's Node,
 * and then warn or skip optional packages, although the dependencies run on the Node version that Askee installs. package.json
 * states the Node version that is needed to run npm itself.
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'

const LOCK = fileURLToPath(new URL('../package-lock.json', import.meta.url))

const lock: { packages: Record<string, { engines?: unknown }> } = JSON.parse(readFileSync(LOCK, 'utf8'))
for (const [path, entry] of Object.entries(lock.packages))
  if (path.includes('node_modules/')) delete entry.engines
writeFileSync(LOCK, `${JSON.stringify(lock, null, 2)}\n`)
