import { createPublicKey } from 'node:crypto'
import * as hpke from 'hpke'
import type { EncryptionKeyUse } from '../hierarchy/uses.ts'
import {
  aes256Gcm,
  chacha20Poly1305,
  dhkemP256,
  dhkemX25519,
  hkdfSha256,
  type NodeCryptoHpkeKey,
} from './node-hpke.ts'

/**
 * The HPKE cipher suites (RFC 9180) of the outer and inner encryption layers. They share neither curve nor cipher, so a
 * weakness in one leaves the other intact.
 */
export const HPKE_SUITES: Readonly<Record<EncryptionKeyUse, hpke.CipherSuite<NodeCryptoHpkeKey>>> = {
  sealing: new hpke.CipherSuite(dhkemX25519, hkdfSha256, aes256Gcm),
  'sealing-inner': new hpke.CipherSuite(dhkemP256, hkdfSha256, chacha20Poly1305),
}

export type SealingKeyPair = hpke.KeyPair<NodeCryptoHpkeKey>
export type SealingPublicKey = NodeCryptoHpkeKey

/** Derives an HPKE encryption key pair from a 32-byte seed. */
export async function deriveSealingKeyPair(
  use: EncryptionKeyUse,
  seed: Uint8Array,
): Promise<{ pair: SealingKeyPair; publicKey: Uint8Array }> {
  const suite = HPKE_SUITES[use]
  const privateKey = await suite.DeserializePrivateKey(seed)
  const handle = createPublicKey(privateKey.handle)
  const raw = await suite.SerializePublicKey({ ...privateKey, type: 'public', extractable: true, handle })
  const publicKey = await suite.DeserializePublicKey(raw)
  return { pair: { privateKey, publicKey }, publicKey: raw }
}
