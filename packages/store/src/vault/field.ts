import { createSecretKey, hkdfSync } from 'node:crypto'
import { AskeeError, concat, encode } from '@askee/core'
import { aeadDecrypt, aeadEncrypt, NONCE_BYTES, TAG_BYTES } from '../aead.ts'
import { KEY_BYTES } from '../derive-key.ts'

/** Where an encrypted field is stored. It is authenticated, so a field that is moved cannot be decrypted. */
export interface FieldLocation {
  /** Identifies the record, for example by table and primary key. At most 255 characters. */
  readonly record: string
  /** The field's path within the record. At most 255 characters. */
  readonly path: string
  /** The record's version, an integer from 0. It is authenticated, so a field from an older version does not decrypt. */
  readonly version: number
}

/** Length of the data key ID that prefixes every encrypted field. */
export const DATA_KEY_ID_BYTES = 16
/** Maximum plaintext size of a field. */
export const MAX_FIELD_BYTES = 1024 * 1024
const MAX_TEXT = 255
const FORMAT = 1
const HEADER_BYTES = 1 + DATA_KEY_ID_BYTES + NONCE_BYTES

/**
 * Encrypts a field. The result is: format (1 byte), data key ID (16), nonce (12), AES-256-GCM ciphertext. The encryption key is
 * derived from the data key and the field's path. The field's location and the key ID are authenticated.
 * @throws AskeeError `store/field-size`, `store/field-place`
 */
export function encryptField(
  dataKey: Uint8Array,
  kid: Uint8Array,
  nonce: Uint8Array,
  location: FieldLocation,
  plain: Uint8Array,
): Uint8Array {
  if (plain.byteLength > MAX_FIELD_BYTES) {
    throw new AskeeError(
      'store/field-size',
      `a field holds at most ${MAX_FIELD_BYTES} bytes, received ${plain.byteLength}`,
    )
  }
  const body = aeadEncrypt(fieldKey(dataKey, location.path), nonce, contextOf(kid, location), plain)
  return concat(Uint8Array.of(FORMAT), kid, nonce, body)
}

/** The data key ID of an encrypted field. @throws AskeeError `store/field-format` */
export function readFieldKeyId(sealed: Uint8Array): Uint8Array {
  const { byteLength } = sealed
  const plainBytes = byteLength - HEADER_BYTES - TAG_BYTES
  if (sealed[0] !== FORMAT || plainBytes < 0 || plainBytes > MAX_FIELD_BYTES) {
    throw new AskeeError(
      'store/field-format',
      `expected a sealed field of format ${FORMAT}, received ${byteLength} bytes of something else`,
    )
  }
  return sealed.subarray(1, 1 + DATA_KEY_ID_BYTES)
}

/** Decrypts a field, or returns undefined if it was modified or encrypted for another location or key. */
export function decryptField(
  dataKey: Uint8Array,
  location: FieldLocation,
  sealed: Uint8Array,
): Uint8Array | undefined {
  const kid = readFieldKeyId(sealed)
  const nonce = sealed.subarray(1 + DATA_KEY_ID_BYTES, HEADER_BYTES)
  const key = fieldKey(dataKey, location.path)
  return aeadDecrypt(key, nonce, contextOf(kid, location), sealed.subarray(HEADER_BYTES))
}

function fieldKey(dataKey: Uint8Array, path: string): Uint8Array {
  const input = createSecretKey(dataKey)
  return new Uint8Array(hkdfSync('sha256', input, new Uint8Array(0), `field/v1${path}`, KEY_BYTES))
}

function contextOf(kid: Uint8Array, { record, path, version }: FieldLocation): Uint8Array {
  if (record.length > MAX_TEXT || path.length > MAX_TEXT || !Number.isSafeInteger(version) || version < 0) {
    throw new AskeeError(
      'store/field-place',
      `expected record and path of at most ${MAX_TEXT} characters and a version from 0, received ${record.length}, ${path.length}, ${version}`,
    )
  }
  return encode({ record, path, kid, version })
}
