import { AskeeError, bytesEqual, concat, sha256 } from '@askee/core'
import { type Identity, identityFromSeed } from '../identity.ts'
import { fromBase32, toBase32 } from './base32.ts'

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
 * Decodes a private key that was copied from paper, in upper or lower case and with or without hyphens.
 * @throws AskeeError `keys/paper-key` if the text is mistyped or is not a key
 */
export function decodePaperKey(text: string): Identity {
  const bytes = text.length <= 4 * SEED_BYTES ? fromBase32(text) : undefined
  const body = bytes?.subarray(0, 1 + SEED_BYTES) ?? new Uint8Array(0)
  const isWhole = bytes?.byteLength === 1 + SEED_BYTES + CHECK_BYTES && body[0] === VERSION
  if (!isWhole || !bytesEqual(bytes.subarray(body.byteLength), checkOf(body))) {
    throw new AskeeError(
      'keys/paper-key',
      'this is not a recovery key, or it has a typo: check it letter by letter',
    )
  }
  return identityFromSeed(body.subarray(1))
}
