/** Adjusts package-lock.json so that npm 10, 11 and 12 install it alike, on any Node. Run it after npm has rewritten that file. */
import { readFileSync, writeFileSync } from 'node:fs'

interface LockEntry {
  engines?: unknown
  bin?: { node?: string }
  gypfile?: boolean
}

/** Returns the adjusted text of a lock file. */
export function adjustLockFile(text: string): string {
  const lock: { packages: Record<string, LockEntry> } = JSON.parse(text)
  for (const [path, entry] of Object.entries(lock.packages)) {
    if (!path.includes('node_modules/')) continue
    // npm would compare this with the system's Node, and then warn or skip optional packages. They run on the installed Node.
    delete entry.engines
    // npm 10 deletes a command that a skipped package also claims, and every npm would link a Node that cannot run on this
    // system. So find-node.js makes the link. Windows needs npm's shims, and its package remains the only claimant.
    if (entry.bin?.node === 'bin/node') delete entry.bin
    // SQLite is prebuilt. npm omits this field of its manifest from the lock file, and before 11.16 then runs node-gyp.
    if (path.endsWith('/better-sqlite3-multiple-ciphers')) entry.gypfile = false
  }
  return `${JSON.stringify(lock, null, 2)}\n`
}

if (import.meta.main) {
  const file = new URL('../package-lock.json', import.meta.url)
  writeFileSync(file, adjustLockFile(readFileSync(file, 'utf8')))
}
