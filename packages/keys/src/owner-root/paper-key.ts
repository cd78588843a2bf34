import { AskeeError, bytesEqual, concat, sha256 } from '@askee/core'
import { type Identity, identityFromSeed } from '../identity.ts'
import { toBase32 } from './base32.ts'
import { findBase32 } from './find-base32.ts'

const VERSION = 1
const SEED_BYTES = 32
/** Length of the checksum that detects typos. */
const CHECK_BYTES = 4

function checkOf(body: Uint8Array): Uint8Array {
  return sha256('askee/paper-key/1\0', body).subarray(0, CHECK_BYTES)
}

/** Encodes a private key as about sixty letters and digits for writing on paper. The text is as secret as the key. */
export function encodePaperKey(key: Identity): string {
  const body = concat(Uint8Array.of(VERSION), key.exportSeed())
  return toBase32(concat(body, checkOf(body)))
}

/**
 * Finds a private key in a text that was typed, pasted or saved.
 * @throws AskeeError `keys/paper-key` if the text has no intact key, or several
 */
export function decodePaperKey(text: string): Identity {
  const length = 1 + SEED_BYTES
  const [key, other] = findBase32(
    text,
    length + CHECK_BYTES,
    (bytes) => bytes[0] === VERSION && bytesEqual(bytes.subarray(length), checkOf(bytes.subarray(0, length))),
  )
  if (key !== undefined && other === undefined) return identityFromSeed(key.subarray(1, length))
  throw new AskeeError(
    'keys/paper-key',
    key === undefined
      ? 'this is not a recovery key, or it has a typo: check it letter by letter'
      : 'this text has several different recovery keys: give only the one that you mean',
  )
}
