import {
  createECDH,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  type webcrypto,
} from 'node:crypto'
import { concat, fromHex, sha256 } from '@askee/core'

/** Derives a P-256 key from a 32-byte seed, as a JSON Web Key and as a 65-byte uncompressed public point. */
export function deriveP256Key(seed: Uint8Array): { jwk: webcrypto.JsonWebKey; publicKey: Uint8Array } {
  const ecdh = createECDH('prime256v1')
  try {
    ecdh.setPrivateKey(seed)
  } catch {
    // One seed in 2^32 is not a valid P-256 scalar; use its digest instead.
    return deriveP256Key(sha256(seed))
  }
  const point = ecdh.getPublicKey()
  return {
    jwk: { ...p256PointToJwk(point), d: Buffer.from(seed).toString('base64url') },
    publicKey: new Uint8Array(point),
  }
}

export function p256PointToJwk(point: Uint8Array): webcrypto.JsonWebKey {
  const text = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64url')
  return { kty: 'EC', crv: 'P-256', x: text(point.subarray(1, 33)), y: text(point.subarray(33)) }
}

/** A Diffie-Hellman curve. `id` identifies its KEM in HPKE (RFC 9180, 7.1). */
export interface Curve {
  readonly id: number
  readonly name: string
  readonly publicBytes: number
  generate(): { publicKey: KeyObject; privateKey: KeyObject }
  /** Derives the private key from a 32-byte seed. */
  fromSeed(seed: Uint8Array): KeyObject
  /** Throws if the bytes are not a point on the curve. */
  parse(publicKey: Uint8Array): KeyObject
  serialize(publicKey: KeyObject): Uint8Array
}

const X25519_SPKI = fromHex('302a300506032b656e032100')
const X25519_PKCS8 = fromHex('302e020100300506032b656e04220420')

export const x25519: Curve = {
  id: 0x0020,
  name: 'X25519',
  publicBytes: 32,
  generate: () => generateKeyPairSync('x25519'),
  fromSeed: (seed) =>
    createPrivateKey({ key: Buffer.concat([X25519_PKCS8, seed]), format: 'der', type: 'pkcs8' }),
  parse: (publicKey) =>
    createPublicKey({ key: Buffer.concat([X25519_SPKI, publicKey]), format: 'der', type: 'spki' }),
  serialize: (key) =>
    new Uint8Array(key.export({ format: 'der', type: 'spki' }).subarray(X25519_SPKI.byteLength)),
}

export const p256: Curve = {
  id: 0x0010,
  name: 'P-256',
  publicBytes: 65,
  generate: () => generateKeyPairSync('ec', { namedCurve: 'prime256v1' }),
  fromSeed: (seed) => createPrivateKey({ key: deriveP256Key(seed).jwk, format: 'jwk' }),
  parse(publicKey) {
    if (publicKey[0] !== 0x04) throw new RangeError('expected an uncompressed point')
    return createPublicKey({ key: p256PointToJwk(publicKey), format: 'jwk' })
  },
  serialize(key) {
    const { x = '', y = '' } = key.export({ format: 'jwk' })
    return concat(Uint8Array.of(4), Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url'))
  },
}
