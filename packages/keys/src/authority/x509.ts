// The X.509 library uses reflection metadata and fails to load without this import.
import 'reflect-metadata'
import { createPublicKey, webcrypto } from 'node:crypto'
import * as x509 from '@peculiar/x509'
import { p256PointToJwk } from '../curves.ts'
import type { CertificateSigner } from './signer.ts'

export { x509 }

export const SIGNING_ALGORITHM = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }

export const webCrypto = webcrypto as webcrypto.Crypto

/** A WebCrypto facade that signs with `signer`, so that the X.509 library can use keys in a PKCS#11 token. */
export function webCryptoForSigner(signer: CertificateSigner): webcrypto.Crypto {
  const subtle = {
    sign: async (_algorithm: unknown, _key: unknown, data: ArrayBuffer) =>
      Uint8Array.from(await signer.sign(new Uint8Array(data))).buffer,
    exportKey: webCrypto.subtle.exportKey.bind(webCrypto.subtle),
    importKey: webCrypto.subtle.importKey.bind(webCrypto.subtle),
    digest: webCrypto.subtle.digest.bind(webCrypto.subtle),
  }
  return { subtle } as unknown as webcrypto.Crypto
}

/** A dummy key for the X.509 library, which requires one although the WebCrypto facade does the signing. */
export const PLACEHOLDER_SIGNING_KEY = {
  algorithm: SIGNING_ALGORITHM,
  type: 'private',
} as unknown as webcrypto.CryptoKey

export function encodeP256Spki(point: Uint8Array): Buffer {
  const key = createPublicKey({ key: p256PointToJwk(point), format: 'jwk' })
  return key.export({ format: 'der', type: 'spki' })
}

/** Whether a certificate declares ECDSA with SHA-256, the only algorithm that is accepted. */
export function usesSupportedAlgorithm(signed: { readonly signatureAlgorithm: unknown }): boolean {
  const { name, hash } = signed.signatureAlgorithm as { name?: string; hash?: { name?: string } }
  return name === 'ECDSA' && hash?.name === 'SHA-256'
}
