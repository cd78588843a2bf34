import { createPrivateKey, sign as signWith } from 'node:crypto'
import { AskeeError, sha256 } from '@askee/core'
import { deriveP256Key } from '../curves.ts'
import type { Pkcs11DeviceKeyInit } from '../device-key/pkcs11/pkcs11.ts'
import type { KeyOpenMode } from '../device-key/pkcs11/protocol.ts'
import { ID_BYTES, withPkcs11Token } from '../device-key/pkcs11/token.ts'
import type { KeyStore } from '../key-store/index.ts'

/** A P-256 key that signs certificates. It is kept in the key store or in a PKCS#11 token. */
export interface CertificateSigner {
  /** The public key as an uncompressed P-256 point of 65 bytes. */
  readonly publicKey: Uint8Array
  /** Signs with ECDSA and SHA-256, and returns r‖s (64 bytes). */
  sign(message: Uint8Array): Promise<Uint8Array>
  close(): Promise<void>
}

export type { KeyOpenMode }

const SEED_BYTES = 32

/**
 * Opens a signer whose key is in the key store.
 * @param wanted whether the key must exist already or must be new; by default the key is created if it is missing
 * @throws AskeeError `keys/no-key`, `keys/key-held`
 */
export async function openSoftwareSigner(
  store: KeyStore,
  name: string,
  wanted: KeyOpenMode = 'either',
): Promise<CertificateSigner> {
  const isHeld = (await store.names()).includes(name)
  if (wanted === 'held' && !isHeld) throw new AskeeError('keys/no-key', `there is no key "${name}"`)
  if (wanted === 'new' && isHeld) throw new AskeeError('keys/key-held', `there is a key "${name}" already`)
  const { jwk, publicKey } = deriveP256Key(await store.secret(name, SEED_BYTES))
  const key = createPrivateKey({ key: jwk, format: 'jwk' })
  return {
    publicKey,
    sign: async (message) => new Uint8Array(signWith('sha256', message, { key, dsaEncoding: 'ieee-p1363' })),
    async close() {},
  }
}

/**
 * Opens a signer whose key never leaves a PKCS#11 token.
 * @param init.wanted whether the key must exist already or must be new; by default the key is created if it is missing
 * @throws AskeeError `keys/no-key`, `keys/key-held`, and the errors of `openPkcs11DeviceKey`
 */
export async function openPkcs11Signer(
  init: Pkcs11DeviceKeyInit & { readonly wanted?: KeyOpenMode },
): Promise<CertificateSigner> {
  const { keyLabel: label, wanted = 'either', random } = init
  return withPkcs11Token(init, async (token) => ({
    publicKey: await token.call({ op: 'ec-key', label, wanted, newId: random.bytes(ID_BYTES) }),
    async sign(message) {
      const digest = sha256(message)
      const signature = await token.call({ op: 'sign', label, digest })
      const { byteLength } = signature
      if (byteLength === 64) return signature
      throw new AskeeError('keys/pkcs11', `expected a signature of 64 bytes, received ${byteLength}`)
    },
    close: () => token.close(),
  }))
}
