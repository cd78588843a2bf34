import { createPublicKey, type KeyObject, verify } from 'node:crypto'
import { BoundedMap } from '@askee/core'

/** SubjectPublicKeyInfo header of an Ed25519 key (RFC 8410). */
export const ED25519_SPKI = Buffer.from('302a300506032b6570032100', 'hex')
/** Size of the cache of parsed keys, enough for a requester's volunteers. Parsing a key takes a tenth of the time of a verification. */
const MAX_CACHED_KEYS = 32_768

const cache = new BoundedMap<string, KeyObject>(MAX_CACHED_KEYS)

function keyObject(publicKey: Uint8Array): KeyObject {
  const name = Buffer.from(publicKey).toString('latin1')
  const cached = cache.get(name)
  if (cached !== undefined) return cached
  const key = createPublicKey({ key: Buffer.concat([ED25519_SPKI, publicKey]), format: 'der', type: 'spki' })
  cache.set(name, key)
  return key
}

/**
 * Verifies a 64-byte Ed25519 signature with a 32-byte public key. This is the product's only verifier, because
 * libraries disagree on small-order keys and malleable signatures.
 */
export function verifySignature(publicKey: Uint8Array, message: Uint8Array, signature: Uint8Array): boolean {
  if (publicKey.byteLength !== 32 || signature.byteLength !== 64) return false
  try {
    return verify(null, message, keyObject(publicKey), signature)
  } catch {
    return false
  }
}
