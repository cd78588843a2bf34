import { AskeeError, bytesEqual, concat, type Random, sha256, utf8 } from '@askee/core'
import { TAG_BYTES } from '#aead'
import { type DeviceKey, MAX_WRAPPABLE_SECRET_BYTES } from './device-key.ts'

/** AES-256-GCM with a key that may be inside a hardware token. `sealed` is the ciphertext followed by a 16-byte tag. */
export interface WrappingCipher {
  /** Eight bytes that identify the key without revealing it. */
  readonly keyId: Uint8Array
  seal(nonce: Uint8Array, associated: Uint8Array, secret: Uint8Array): Promise<Uint8Array>
  /** Decrypts, and throws if authentication fails. */
  open(nonce: Uint8Array, associated: Uint8Array, sealed: Uint8Array): Promise<Uint8Array>
  close(): Promise<void>
}

const VERSION = 1
export const KEY_ID_BYTES = 8
const CONTEXT_ID_BYTES = 8
/** Length of the random GCM nonce. NIST SP 800-38D, 8.2.2 allows 2^32 random nonces per key; Askee uses a few dozen per day. */
const NONCE_BYTES = 12
const HEADER_BYTES = 1 + KEY_ID_BYTES + CONTEXT_ID_BYTES + NONCE_BYTES

/** What `wrap` adds to a secret: version, key id, context id, nonce and tag. */
export const WRAPPING_OVERHEAD_BYTES = HEADER_BYTES + TAG_BYTES

function contextId(context: string): Uint8Array {
  return new Uint8Array(sha256('askee/device-key/context/1\0', context).subarray(0, CONTEXT_ID_BYTES))
}

/**
 * Builds a device key from a cipher. A wrapped secret has these parts, with sizes in bytes: version (1), key ID (8), context ID
 * (8), nonce (12), ciphertext, tag (16). The tag authenticates the header and the context too. The two IDs only make error
 * messages more precise.
 */
export function deviceKeyFromCipher(
  provider: DeviceKey['provider'],
  cipher: WrappingCipher,
  random: Random,
): DeviceKey {
  let open = true
  const assertOpen = (): void => {
    if (!open) throw new AskeeError('keys/closed', 'the device key was closed; open it again')
  }
  return {
    provider,
    async wrap(secret, context) {
      assertOpen()
      assertSize(secret)
      const nonce = random.bytes(NONCE_BYTES)
      const header = concat(Uint8Array.of(VERSION), cipher.keyId, contextId(context), nonce)
      return concat(header, await cipher.seal(nonce, concat(header, utf8(context)), secret))
    },
    async unwrap(wrapped, context) {
      assertOpen()
      assertHeader(wrapped, cipher.keyId, context)
      const header = wrapped.subarray(0, HEADER_BYTES)
      const nonce = header.subarray(-NONCE_BYTES)
      try {
        return await cipher.open(nonce, concat(header, utf8(context)), wrapped.subarray(HEADER_BYTES))
      } catch (cause) {
        if (cause instanceof AskeeError && cause.code !== 'keys/unwrap-refused') throw cause
        throw new AskeeError(
          'keys/unwrap-refused',
          `the wrapped secret "${context}" was changed or damaged. Restore it from a backup.`,
          {},
          { cause },
        )
      }
    },
    async close() {
      if (!open) return
      open = false
      await cipher.close()
    },
  }
}

function assertSize(secret: Uint8Array): void {
  if (secret.byteLength >= 1 && secret.byteLength <= MAX_WRAPPABLE_SECRET_BYTES) return
  throw new AskeeError(
    'keys/secret-size',
    `expected 1 to ${MAX_WRAPPABLE_SECRET_BYTES} bytes, received ${secret.byteLength}`,
  )
}

function assertHeader(wrapped: Uint8Array, keyId: Uint8Array, context: string): void {
  const { byteLength } = wrapped
  const max = WRAPPING_OVERHEAD_BYTES + MAX_WRAPPABLE_SECRET_BYTES
  if (byteLength <= WRAPPING_OVERHEAD_BYTES || byteLength > max) {
    throw new AskeeError(
      'keys/wrapped-format',
      `expected ${WRAPPING_OVERHEAD_BYTES + 1} to ${max} bytes, received ${byteLength}`,
    )
  }
  if (wrapped[0] !== VERSION) {
    throw new AskeeError('keys/wrapped-format', `expected version ${VERSION}, received ${wrapped[0]}`)
  }
  const contextAt = 1 + KEY_ID_BYTES
  const nonceAt = contextAt + CONTEXT_ID_BYTES
  if (!bytesEqual(wrapped.subarray(1, contextAt), keyId)) {
    throw new AskeeError(
      'keys/wrong-key',
      `"${context}" was wrapped by another device key. Open the key store with the provider it was made with.`,
    )
  }
  if (!bytesEqual(wrapped.subarray(contextAt, nonceAt), contextId(context))) {
    throw new AskeeError('keys/wrong-context', `the wrapped secret is not the one named "${context}"`)
  }
}
