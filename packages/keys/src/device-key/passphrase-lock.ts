import { argon2 } from 'node:crypto'
import { promisify } from 'node:util'
import { AskeeError, decode, domainHash, encode, type Random } from '@askee/core'
import { bytesUpTo, exactBytes } from '@askee/core/schemas'
import { z } from 'zod'
import { orFail } from '../errors.ts'
import { type DeviceKey, MAX_WRAPPABLE_SECRET_BYTES } from './device-key.ts'
import { DEVICE_KEY_BYTES, inMemoryDeviceKey } from './in-memory.ts'
import { WRAPPING_OVERHEAD_BYTES } from './wrapping.ts'

const derive = promisify(argon2)

/** The Argon2id cost. It is over twice OWASP's minimum, and each guess at a passphrase takes about 0.2 s of CPU time. */
const COST = { memoryKib: 64 * 1024, passes: 3, lanes: 1 }
/** The highest Argon2id memory cost that an encrypted file may specify. A higher cost would stall startup for minutes. */
const MAX_MEMORY_KIB = 1024 * 1024
const MAX_PASSES = 16
const SALT_BYTES = 16
const MAX_PASSPHRASE_BYTES = 1024
const MAX_WRAPPED_BYTES = MAX_WRAPPABLE_SECRET_BYTES + WRAPPING_OVERHEAD_BYTES
const MAX_FILE_BYTES = MAX_WRAPPED_BYTES + 1024

const bodySchema = z.strictObject({
  v: z.literal(1),
  kdf: z.literal('argon2id'),
  memoryKib: z.number().int().min(COST.memoryKib).max(MAX_MEMORY_KIB),
  passes: z.number().int().min(1).max(MAX_PASSES),
  lanes: z.number().int().min(1).max(8),
  salt: exactBytes(SALT_BYTES),
  wrapped: bytesUpTo(MAX_WRAPPED_BYTES),
})
/** A passphrase-encrypted file. Its checksum distinguishes damage from a wrong passphrase. */
const fileSchema = z.strictObject({ body: z.instanceof(Uint8Array), checksum: z.string().length(64) })

/** Normalizes the passphrase to NFKC and encodes it as UTF-8, so that it gives the same bytes on every keyboard. */
function normalized(passphrase: string): Buffer {
  const bytes = Buffer.from(passphrase.normalize('NFKC'), 'utf8')
  if (bytes.byteLength >= 1 && bytes.byteLength <= MAX_PASSPHRASE_BYTES) return bytes
  throw new AskeeError(
    'keys/passphrase-size',
    `expected a passphrase of 1 to ${MAX_PASSPHRASE_BYTES} bytes, received ${bytes.byteLength}`,
  )
}

async function wrappingKey(
  passphrase: string,
  salt: Uint8Array,
  cost: typeof COST,
  random: Random,
): Promise<DeviceKey> {
  const key = await derive('argon2id', {
    message: normalized(passphrase),
    nonce: salt,
    parallelism: cost.lanes,
    tagLength: DEVICE_KEY_BYTES,
    memory: cost.memoryKib,
    passes: cost.passes,
  })
  return inMemoryDeviceKey('passphrase', key, random)
}

/**
 * Encrypts a secret of 1 byte to 64 KiB with a key derived by Argon2id (RFC 9106). The result includes salt and parameters.
 * @param context the file's purpose, such as `askee/key-backup/1`
 * @throws AskeeError `keys/passphrase-size`, `keys/passphrase-encoding`, `keys/secret-size`
 */
export async function lockWithPassphrase(
  secret: Uint8Array,
  passphrase: string,
  context: string,
  random: Random,
): Promise<Uint8Array> {
  // UTF-8 would encode every lone surrogate as U+FFFD, so different passphrases would give the same key.
  if (!passphrase.isWellFormed()) {
    throw new AskeeError('keys/passphrase-encoding', 'the passphrase is not valid Unicode text')
  }
  const salt = random.bytes(SALT_BYTES)
  const wrapping = await wrappingKey(passphrase, salt, COST, random)
  try {
    const wrapped = await wrapping.wrap(secret, context)
    const body = encode({ v: 1, kdf: 'argon2id', ...COST, salt, wrapped })
    return encode({ body, checksum: domainHash(context, body) })
  } finally {
    await wrapping.close()
  }
}

/**
 * Decrypts the output of `lockWithPassphrase`.
 * @throws AskeeError `keys/wrong-passphrase`, `keys/passphrase-size`, `keys/locked-file` when the file is damaged
 */
export async function unlockWithPassphrase(
  file: Uint8Array,
  passphrase: string,
  context: string,
  random: Random,
): Promise<Uint8Array> {
  const body = orFail('keys/locked-file', 'the file is damaged, or of another kind', () => {
    const { body, checksum } = decode(file, fileSchema, MAX_FILE_BYTES)
    if (domainHash(context, body) !== checksum) throw new RangeError('the checksum does not match')
    return decode(body, bodySchema, MAX_FILE_BYTES)
  })
  const wrapping = await wrappingKey(passphrase, body.salt, body, random)
  try {
    return await wrapping.unwrap(body.wrapped, context)
  } catch (cause) {
    throw new AskeeError('keys/wrong-passphrase', 'this is not the passphrase; try again', {}, { cause })
  } finally {
    await wrapping.close()
  }
}
