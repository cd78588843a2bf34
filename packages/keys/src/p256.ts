import { createECDH, createHash, type JsonWebKey } from 'node:crypto'

/** Derives a P-256 key from a 32-byte seed, as a JSON Web Key and as a 65-byte uncompressed public point. */
export function deriveP256Key(seed: Uint8Array): { jwk: JsonWebKey; publicKey: Uint8Array } {
  const ecdh = createECDH('prime256v1')
  try {
    ecdh.setPrivateKey(seed)
  } catch {
    // One seed in 2^32 is not a valid P-256 scalar; use its digest instead.
    return deriveP256Key(createHash('sha256').update(seed).digest())
  }
  const point = ecdh.getPublicKey()
  return {
    jwk: { ...p256PointToJwk(point), d: Buffer.from(seed).toString('base64url') },
    publicKey: new Uint8Array(point),
  }
}

export function p256PointToJwk(point: Uint8Array): JsonWebKey {
  return {
    kty: 'EC',
    crv: 'P-256',
    x: Buffer.from(point.subarray(1, 33)).toString('base64url'),
    y: Buffer.from(point.subarray(33)).toString('base64url'),
  }
}
