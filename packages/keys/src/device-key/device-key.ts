/**
 * This machine's key-encryption key, which wraps every secret on disk. The provider decides where it is kept: in a
 * file, in the system keychain, behind a passphrase or in a hardware token.
 */
export interface DeviceKey {
  readonly provider: 'software' | 'keychain' | 'passphrase' | 'pkcs11'
  /**
   * Encrypts a secret of 1 byte to 64 KiB and binds it to `context`, its purpose. The output is randomized.
   * @throws AskeeError `keys/secret-size`, `keys/closed`
   */
  wrap(secret: Uint8Array, context: string): Promise<Uint8Array>
  /**
   * Decrypts a wrapped secret.
   * @throws AskeeError `keys/wrong-key`, `keys/wrong-context`, `keys/unwrap-refused` if it was modified,
   * `keys/wrapped-format` if `wrap` did not produce it, `keys/closed`
   */
  unwrap(wrapped: Uint8Array, context: string): Promise<Uint8Array>
  /** Discards the key, after which all other calls fail. Idempotent. */
  close(): Promise<void>
}

export type DeviceKeyErrorCode =
  | 'keys/wrong-key'
  | 'keys/wrong-context'
  | 'keys/unwrap-refused'
  | 'keys/wrapped-format'
  | 'keys/secret-size'
  | 'keys/closed'
  | 'keys/device-key-file'
  | 'keys/wrong-passphrase'
  | 'keys/passphrase-size'
  | 'keys/passphrase-encoding'
  | 'keys/locked-file'
  | 'keys/no-keychain'
  | 'keys/no-pkcs11'
  | 'keys/no-token'
  | 'keys/wrong-pin'
  | 'keys/pin-locked'
  | 'keys/pkcs11'

/** Maximum size of a secret that a device key can wrap. Larger data must be encrypted with a wrapped key. */
export const MAX_WRAPPABLE_SECRET_BYTES = 65_536
