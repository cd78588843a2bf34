import { X509Certificate } from 'node:crypto'
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, bytesEqual, errorCode, systemRandom } from '@askee/core'
import { type DeviceKeyChoice, keyPaths, openDeviceKey, readSecretFile } from '@askee/data-directory'
import { type KeyStore, openKeyStore } from '@askee/keys'
import {
  type Certificate,
  type CertificateSigner,
  type KeyOpenMode,
  openPkcs11Signer,
  openSoftwareSigner,
} from '@askee/keys/authority'
import { lockDirectory } from '@askee/store'
import { type IssuerName, intermediateIssuerName } from './files.ts'

export interface AuthorityInit {
  /** The folder with the certificates, the revocation lists and, unless a PKCS#11 token has them, the keys. */
  readonly directory: string
  /** How the private keys are protected. With `pkcs11` they are generated in a hardware token and never leave it. */
  readonly deviceKey: DeviceKeyChoice
}

export interface UnlockedAuthorityKeys {
  readonly store: KeyStore
  /**
   * Returns the signer for an issuer's key. The key is opened by the first call for that issuer.
   * @param wanted whether the key must be new or must exist. Default: the value passed to `withAuthorityKeys`
   */
  signer(which: IssuerName, wanted?: KeyOpenMode): Promise<CertificateSigner>
}

/** Locks the folder, unlocks the authority's keys and calls `use`. Everything is closed afterwards, also on failure. */
export async function withAuthorityKeys<T>(
  init: AuthorityInit,
  wanted: KeyOpenMode,
  use: (opened: UnlockedAuthorityKeys) => Promise<T>,
): Promise<T> {
  const { directory, deviceKey: choice } = init
  await mkdir(directory, { recursive: true, mode: 0o700 })
  const release = lockDirectory(directory)
  const opened: { close(): Promise<void> }[] = []
  try {
    const paths = { directory, ...keyPaths(join(directory, 'keys')) }
    const deviceKey = await openDeviceKey(choice, paths, systemRandom)
    opened.push(deviceKey)
    const store = await openKeyStore({ directory: paths.secrets, deviceKey, random: systemRandom })
    const signers = new Map<IssuerName, CertificateSigner>()
    const signer = async (which: IssuerName, other = wanted): Promise<CertificateSigner> => {
      const opening = signers.get(which) ?? (await openSigner(choice, store, which, other))
      if (!signers.has(which)) opened.push(opening)
      signers.set(which, opening)
      return opening
    }
    return await use({ store, signer })
  } finally {
    for (const part of opened.reverse()) await part.close()
    release()
  }
}

function openSigner(
  choice: DeviceKeyChoice,
  store: KeyStore,
  which: IssuerName,
  wanted: KeyOpenMode,
): Promise<CertificateSigner> {
  if (choice.provider !== 'pkcs11') return openSoftwareSigner(store, `authority-${which}`, wanted)
  return openPkcs11Signer({
    module: choice.module,
    tokenLabel: choice.token,
    pin: () => readSecretFile(choice.pinFile),
    keyLabel: `askee authority ${which.replace('-', ' ')}`,
    wanted,
    random: systemRandom,
  })
}

const MAX_UNKNOWN_KEYS = 100

/**
 * Creates the key of the next intermediate certificate, and returns that certificate's number. Skips numbers that already have a
 * key. Such a key is left over from an interrupted renewal or from before a restore, and may have signed certificates.
 * @param from the first number to try
 * @throws AskeeError `keys/key-held` if a hundred numbers in a row already have a key
 */
export async function createIntermediateKey(keys: UnlockedAuthorityKeys, from: number): Promise<number> {
  for (let ordinal = from; ; ordinal++) {
    try {
      await keys.signer(intermediateIssuerName(ordinal), 'new')
      return ordinal
    } catch (error) {
      if (errorCode(error) !== 'keys/key-held' || ordinal - from >= MAX_UNKNOWN_KEYS) throw error
    }
  }
}

/** The certificate's public key as an uncompressed curve point. */
export function certificatePublicKey(certificate: Certificate): Uint8Array {
  const { x = '', y = '' } = new X509Certificate(certificate).publicKey.export({ format: 'jwk' })
  return Buffer.concat([Buffer.of(4), Buffer.from(x, 'base64url'), Buffer.from(y, 'base64url')])
}

/** @throws AskeeError `agent/authority-key` unless the certificate is for the signer's key */
export function assertKeyMatchesCertificate(
  certificate: Certificate,
  { publicKey }: CertificateSigner,
  path: string,
): void {
  if (bytesEqual(certificatePublicKey(certificate), publicKey)) return
  throw new AskeeError(
    'agent/authority-key',
    `the opened key does not match ${path}. Choose the device key or token with which this authority was made.`,
    { path },
  )
}
