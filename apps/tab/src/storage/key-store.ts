import type { Random } from '@askee/core'
import { identityFromSeed, type KeyStore } from '@askee/keys'
import { openDatabase } from '@askee/store/browser'
import { KEY_MIGRATIONS } from './migrations.ts'

const SEED_BYTES = 32

/** A page has no device key, so only the browser's separation of websites protects these secrets. */
export function openBrowserKeyStore(random: Random): KeyStore {
  const database = openDatabase('keys', KEY_MIGRATIONS)
  database.exec('PRAGMA secure_delete = ON; PRAGMA synchronous = FULL')
  const read = async (name: string): Promise<Uint8Array | undefined> =>
    database.prepare('SELECT bytes FROM secrets WHERE name = ?').pluck().get(name) as Uint8Array | undefined
  const secret = async (name: string, length: number): Promise<Uint8Array> => {
    database.prepare('INSERT OR IGNORE INTO secrets VALUES (?, ?)').run(name, random.bytes(length))
    return (await read(name)) as Uint8Array
  }
  return {
    read,
    secret,
    replace: async (name, bytes) =>
      void database.prepare('REPLACE INTO secrets VALUES (?, ?)').run(name, bytes),
    destroy: async (name) => void database.prepare('DELETE FROM secrets WHERE name = ?').run(name),
    names: async () => database.prepare('SELECT name FROM secrets ORDER BY name').pluck().all() as string[],
    identity: async (name) => identityFromSeed(await secret(name, SEED_BYTES)),
  }
}
