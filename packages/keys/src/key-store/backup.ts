import { AskeeError, bytesEqual, decode, encode, type Random } from '@askee/core'
import { z } from 'zod'
import { MAX_WRAPPABLE_SECRET_BYTES } from '../device-key/device-key.ts'
import { lockWithPassphrase, unlockWithPassphrase } from '../device-key/passphrase-lock.ts'
import { replaceFile } from '../files.ts'
import type { KeyStore } from './key-store.ts'

const CONTEXT = 'askee/key-backup/1'
const MAX_NAMES = 256

const contentSchema = z.strictObject({
  v: z.literal(1),
  secrets: z
    .array(z.strictObject({ name: z.string().max(80), bytes: z.instanceof(Uint8Array) }))
    .max(MAX_NAMES),
})

/**
 * Encrypts the named secrets with a passphrase. Include only long-lived secrets, such as identities and database keys: a restored
 * message encryption key would defeat forward secrecy.
 * @returns the backup file of at most 64 KiB, to be kept away from this machine
 * @throws AskeeError `keys/backup-name` if a secret is missing, `keys/secret-size` if they are too large together,
 * `keys/passphrase-size`
 */
export async function backUpKeys(
  store: KeyStore,
  names: readonly string[],
  passphrase: string,
  random: Random,
): Promise<Uint8Array> {
  const secrets: { name: string; bytes: Uint8Array }[] = []
  for (const name of names) {
    const bytes = await store.read(name)
    if (bytes === undefined) throw new AskeeError('keys/backup-name', `there is no secret "${name}"`)
    secrets.push({ name, bytes })
  }
  const content = encode({ v: 1, secrets })
  try {
    return await lockWithPassphrase(content, passphrase, CONTEXT, random)
  } finally {
    content.fill(0)
    for (const { bytes } of secrets) bytes.fill(0)
  }
}

/**
 * Re-encrypts the key backup `backup` under the passphrase `next`, and atomically replaces its file at `path`.
 * @throws AskeeError `keys/wrong-passphrase`, `keys/locked-file`, `keys/passphrase-size`
 */
export async function changeBackupPassphrase(init: {
  readonly path: string
  readonly backup: Uint8Array
  readonly passphrase: string
  readonly next: string
  readonly random: Random
}): Promise<void> {
  const { path, backup, passphrase, next, random } = init
  const content = await unlockWithPassphrase(backup, passphrase, CONTEXT, random)
  try {
    await replaceFile(path, await lockWithPassphrase(content, next, CONTEXT, random), random)
  } finally {
    content.fill(0)
  }
}

/**
 * Restores the secrets of a backup into a key store. If any existing secret differs, nothing is written, so an
 * identity is never replaced by accident.
 * @returns the names of the secrets that were added
 * @throws AskeeError `keys/wrong-passphrase`, `keys/locked-file`, `keys/restore-conflict`
 */
export async function restoreKeys(
  store: KeyStore,
  backup: Uint8Array,
  passphrase: string,
  random: Random,
): Promise<string[]> {
  const content = await unlockWithPassphrase(backup, passphrase, CONTEXT, random)
  const { secrets } = decode(content, contentSchema, MAX_WRAPPABLE_SECRET_BYTES)
  const missing: typeof secrets = []
  for (const secret of secrets) {
    const existing = await store.read(secret.name)
    if (existing === undefined) missing.push(secret)
    else if (!bytesEqual(existing, secret.bytes)) {
      throw new AskeeError(
        'keys/restore-conflict',
        `another "${secret.name}" is held here; nothing was restored. Restore into an empty place, or destroy that one first.`,
      )
    }
  }
  for (const { name, bytes } of missing) await store.replace(name, bytes)
  content.fill(0)
  return missing.map(({ name }) => name)
}
