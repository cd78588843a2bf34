import { createPublicKey, diffieHellman, hash, type KeyObject } from 'node:crypto'
import { AskeeError, concat, utf8 } from '@askee/core'
import * as hpke from 'hpke'
import type { AeadCipher } from '#aead'
import { openAead, sealAead, TAG_BYTES } from '#aead'
import { type Curve, p256, x25519 } from '../curves.ts'

/**
 * The HPKE (RFC 9180) primitives as synchronous node:crypto calls. The library's WebCrypto default needs about
 * twenty thread pool round trips per message, and its ChaCha20-Poly1305 is experimental in Node 24. A test compares each
 * primitive with the library's implementation.
 */

const HASH_BYTES = 32
const BLOCK_BYTES = 64
const EMPTY = new Uint8Array(0)

/**
 * HMAC-SHA-256 (RFC 2104) for keys of at most one block. It uses two one-shot hashes, which is three times faster than
 * `createHmac`. That matters because every message needs nine HMACs.
 */
function hmac(key: Uint8Array, data: Uint8Array): Uint8Array {
  if (key.byteLength > BLOCK_BYTES) throw new RangeError('expected a key of at most one block')
  const inner = new Uint8Array(BLOCK_BYTES).fill(0x36)
  const outer = new Uint8Array(BLOCK_BYTES).fill(0x5c)
  for (let i = 0; i < key.byteLength; i++) {
    inner[i] = (inner[i] as number) ^ (key[i] as number)
    outer[i] = (outer[i] as number) ^ (key[i] as number)
  }
  return hash('sha256', concat(outer, hash('sha256', concat(inner, data), 'buffer')), 'buffer')
}

/** HKDF with SHA-256 (RFC 5869). */
export const hkdfSha256: hpke.KDFFactory = () => ({
  id: 0x0001,
  type: 'KDF',
  name: 'HKDF-SHA256',
  Nh: HASH_BYTES,
  stages: 2,
  Extract: async (salt, ikm) => hmac(salt.byteLength === 0 ? new Uint8Array(HASH_BYTES) : salt, ikm),
  async Expand(prk, info, length) {
    let block: Uint8Array = EMPTY
    const blocks: Uint8Array[] = []
    for (let i = 1; (i - 1) * HASH_BYTES < length; i++) {
      block = hmac(prk, concat(block, info, Uint8Array.of(i)))
      blocks.push(block)
    }
    return concat(...blocks).slice(0, length)
  },
  Derive: () => Promise.reject(new TypeError('HKDF has two stages')),
})

function aead(id: number, name: string, cipher: AeadCipher): hpke.AEADFactory {
  return () => ({
    id,
    type: 'AEAD',
    name,
    Nk: 32,
    Nn: 12,
    Nt: TAG_BYTES,
    Seal: async (key, nonce, aad, plaintext) => concat(...sealAead(cipher, key, nonce, aad, [plaintext])),
    Open: async (key, nonce, aad, sealed) => new Uint8Array(openAead(cipher, key, nonce, aad, sealed)),
  })
}

export const aes256Gcm = aead(0x0002, 'AES-256-GCM', 'aes-256-gcm')
/** The HPKE AEAD ChaCha20-Poly1305 (RFC 8439). */
export const chacha20Poly1305 = aead(0x0003, 'ChaCha20Poly1305', 'chacha20-poly1305')

/** An HPKE key backed by a node:crypto KeyObject. */
export interface NodeCryptoHpkeKey extends hpke.Key {
  readonly handle: KeyObject
  /** The serialized form of a public key, cached to avoid an export per message. */
  readonly raw?: Uint8Array
}

function keyOf(curve: Curve, type: 'public' | 'private', handle: KeyObject): NodeCryptoHpkeKey {
  return { algorithm: { name: curve.name }, extractable: type === 'public', type, handle }
}

/** DHKEM over a curve with HKDF-SHA256 (RFC 9180, 4.1). */
function dhkem(curve: Curve): hpke.KEMFactory<NodeCryptoHpkeKey> {
  const kdf = hkdfSha256()
  const suite = concat(utf8('KEM'), Uint8Array.of(curve.id >> 8, curve.id & 0xff))
  const sharedSecret = async (dh: Uint8Array, enc: Uint8Array, recipient: Uint8Array) => {
    const prk = await hpke.LabeledExtract(kdf, suite, EMPTY, utf8('eae_prk'), dh)
    return hpke.LabeledExpand(kdf, suite, prk, utf8('shared_secret'), concat(enc, recipient), HASH_BYTES)
  }
  const rawOf = (key: NodeCryptoHpkeKey): Uint8Array => key.raw ?? curve.serialize(key.handle)
  const never = (): Promise<never> =>
    Promise.reject(
      new AskeeError('keys/not-exportable', 'private keys are derived from seeds and are never exported'),
    )
  return () => ({
    id: curve.id,
    type: 'KEM',
    name: `DHKEM(${curve.name}, HKDF-SHA256)`,
    Nsecret: HASH_BYTES,
    Nenc: curve.publicBytes,
    Npk: curve.publicBytes,
    Nsk: 32,
    DeriveKeyPair: never,
    SerializePrivateKey: never,
    async GenerateKeyPair() {
      const { publicKey, privateKey } = curve.generate()
      return { publicKey: keyOf(curve, 'public', publicKey), privateKey: keyOf(curve, 'private', privateKey) }
    },
    SerializePublicKey: async (key) => rawOf(key),
    DeserializePublicKey: async (bytes) => ({
      ...keyOf(curve, 'public', curve.parse(bytes)),
      raw: Uint8Array.from(bytes),
    }),
    DeserializePrivateKey: async (seed) => keyOf(curve, 'private', curve.fromSeed(seed)),
    async Encap(recipient) {
      const { publicKey, privateKey } = curve.generate()
      const enc = curve.serialize(publicKey)
      // This throws for small-order points, whose shared secret would be zero.
      const dh = diffieHellman({ privateKey, publicKey: recipient.handle })
      return { shared_secret: await sharedSecret(dh, enc, rawOf(recipient)), enc }
    },
    async Decap(enc, recipient, publicKey) {
      const own =
        publicKey === undefined ? curve.serialize(createPublicKey(recipient.handle)) : rawOf(publicKey)
      const dh = diffieHellman({ privateKey: recipient.handle, publicKey: curve.parse(enc) })
      return sharedSecret(dh, enc, own)
    },
  })
}

export const dhkemX25519 = dhkem(x25519)
export const dhkemP256 = dhkem(p256)
