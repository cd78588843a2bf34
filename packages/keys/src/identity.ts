import { createPrivateKey, createPublicKey, sign } from 'node:crypto'
import { AskeeError, type NodeId, type Random } from '@askee/core'
import { nodeIdFromPublicKey } from './node-id.ts'

/** PKCS#8 header of an Ed25519 seed (RFC 8410). */
export const ED25519_PKCS8 = Buffer.from('302e020100300506032b657004220420', 'hex')

/** An Ed25519 signing key with its node ID. The seed is exposed only through `exportSeed`. */
export interface Identity {
  readonly id: NodeId
  /** The 32-byte Ed25519 public key. */
  readonly publicKey: Uint8Array
  /** Returns a 64-byte Ed25519 signature. */
  sign(message: Uint8Array): Uint8Array
  /** The 32-byte seed (RFC 8032). Keep it out of logs and messages. */
  exportSeed(): Uint8Array
}

export function createIdentity(random: Random): Identity {
  return identityFromSeed(random.bytes(32))
}

/** @throws AskeeError `keys/seed` unless the seed has 32 bytes */
export function identityFromSeed(seed: Uint8Array): Identity {
  if (seed.byteLength !== 32)
    throw new AskeeError('keys/seed', `expected 32 bytes, received ${seed.byteLength}`)
  const own = Uint8Array.from(seed)
  const key = Buffer.concat([ED25519_PKCS8, own])
  const privateKey = createPrivateKey({ key, format: 'der', type: 'pkcs8' })
  const spki = createPublicKey(privateKey).export({ format: 'der', type: 'spki' })
  const publicKey = new Uint8Array(spki.subarray(spki.byteLength - 32))
  return {
    id: nodeIdFromPublicKey(publicKey),
    publicKey,
    sign: (message) => new Uint8Array(sign(null, message, privateKey)),
    exportSeed: () => Uint8Array.from(own),
  }
}
