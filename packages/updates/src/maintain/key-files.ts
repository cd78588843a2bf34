import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { AskeeError, errorCode, parse, type Random, renameWithRetrySync, toBase64, toHex } from '@askee/core'
import { createIdentity, identityFromSeed, lockWithPassphrase, unlockWithPassphrase } from '@askee/keys'
import { z } from 'zod'
import type { RoleName } from '../metadata.ts'
import type { RoleKey } from './role-key.ts'

const CONTEXT = 'askee/release-key/1'
const SUFFIX = '.key'

/** Number of keys that are generated for each role. */
const COUNTS: Readonly<Record<RoleName, number>> = { root: 3, targets: 3, snapshot: 1, timestamp: 1 }

const fileSchema = z.strictObject({
  role: z.enum(['root', 'targets', 'snapshot', 'timestamp']),
  publicKey: z.hex().length(64),
  /** The key's seed, encrypted with its holder's passphrase. */
  locked: z.base64(),
})

/**
 * Generates keys for all roles, each in its own passphrase-protected file. Never overwrites a file.
 * @returns the paths of the files
 */
export async function generateReleaseKeyFiles(
  folder: string,
  passphrase: string,
  random: Random,
): Promise<string[]> {
  mkdirSync(folder, { recursive: true, mode: 0o700 })
  const paths: string[] = []
  for (const [role, count] of Object.entries(COUNTS)) {
    for (let number = 1; number <= count; number++) {
      const identity = createIdentity(random)
      const locked = toBase64(await lockWithPassphrase(identity.exportSeed(), passphrase, CONTEXT, random))
      const text = `${JSON.stringify({ role, publicKey: toHex(identity.publicKey), locked })}\n`
      const path = join(folder, `${role}-${number}${SUFFIX}`)
      writeFileSync(path, text, { flag: 'wx', mode: 0o600 })
      paths.push(path)
    }
  }
  return paths
}

export interface UnlockedReleaseKeys {
  /** The public keys of all key files, including those that the passphrase did not unlock. */
  readonly publicKeys: readonly { readonly role: RoleName; readonly publicKey: Uint8Array }[]
  readonly keys: readonly RoleKey[]
}

/**
 * Unlocks the release keys in a folder.
 * @throws AskeeError `keys/wrong-passphrase` if the passphrase opens none of them
 */
export async function unlockReleaseKeys(
  folder: string,
  passphrase: string,
  random: Random,
): Promise<UnlockedReleaseKeys> {
  const { files, unlocked } = await unlockFolder(folder, passphrase, random)
  return {
    publicKeys: files.map(({ role, publicKey }) => ({ role, publicKey: Buffer.from(publicKey, 'hex') })),
    keys: unlocked.map(({ role, seed }) => ({ role, identity: identityFromSeed(seed) })),
  }
}

/**
 * Changes the passphrase to `next` for every key that `passphrase` unlocks. Each file is replaced atomically; after a
 * crash, repeat the call.
 * @returns the paths of the changed files
 * @throws AskeeError `keys/wrong-passphrase` if it unlocks no key
 */
export async function changeKeysPassphrase(
  folder: string,
  passphrase: string,
  next: string,
  random: Random,
): Promise<string[]> {
  const { unlocked } = await unlockFolder(folder, passphrase, random)
  for (const { path, role, publicKey, seed } of unlocked) {
    const locked = toBase64(await lockWithPassphrase(seed, next, CONTEXT, random))
    const text = `${JSON.stringify({ role, publicKey, locked })}\n`
    writeFileSync(`${path}.tmp`, text, { mode: 0o600, flush: true })
    renameWithRetrySync(`${path}.tmp`, path)
  }
  return unlocked.map(({ path }) => path)
}

/** Reads all key files, and unlocks those that the passphrase opens. The others belong to other maintainers. */
async function unlockFolder(folder: string, passphrase: string, random: Random) {
  const files = readdirSync(folder)
    .filter((name) => name.endsWith(SUFFIX))
    .map((name) => join(folder, name))
    .map((path) => ({ path, ...parse(JSON.parse(readFileSync(path, 'utf8')), fileSchema) }))
  const unlocked = []
  for (const file of files) {
    try {
      const seed = await unlockWithPassphrase(Buffer.from(file.locked, 'base64'), passphrase, CONTEXT, random)
      unlocked.push({ ...file, seed })
    } catch (error) {
      if (errorCode(error) !== 'keys/wrong-passphrase') throw error
    }
  }
  if (unlocked.length > 0) return { files, unlocked }
  const text = `This passphrase opens none of the ${files.length} keys in ${folder}.`
  throw new AskeeError('keys/wrong-passphrase', text)
}
