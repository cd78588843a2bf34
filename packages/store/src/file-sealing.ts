import { AskeeError, bytesEqual, concat, type Random, utf8 } from '@askee/core'
import { aeadDecrypt, aeadEncrypt, NONCE_BYTES } from './aead.ts'
import { deriveKey } from './derive-key.ts'

const CHECK_BYTES = 16

/** Authenticated encryption for small files of one kind that are written and read whole. */
export interface FileCipher {
  /**
   * Encrypts a file's contents.
   * @param name the file's name, which is authenticated so that files cannot be swapped
   */
  seal(name: string, plain: Uint8Array): Uint8Array
  /**
   * Decrypts a file's contents.
   * @throws AskeeError `store/wrong-key` if another store wrote it, `store/damaged` if it is modified, truncated or
   * of another kind
   */
  open(name: string, sealed: Uint8Array): Uint8Array
}

/**
 * Encrypts files with AES-256-GCM under a key derived from the store key. Format: `askee-KIND-1` and a line feed,
 * key check (16 bytes), nonce (12), ciphertext, tag (16). The tag also covers the header and the name. A rollback to
 * an older file of the same name is not detected.
 * @param kind lowercase letters; each kind has its own key
 * @throws AskeeError `store/key`
 */
export function createFileCipher(random: Random, storeKey: Uint8Array, kind: string): FileCipher {
  const key = deriveKey(storeKey, kind)
  const magic = utf8(`askee-${kind}-1\n`)
  const header = concat(magic, deriveKey(storeKey, `${kind}-check`).subarray(0, CHECK_BYTES))

  const refusal = (found: Uint8Array, name: string): AskeeError => {
    const matching = found.filter((byte, i) => i >= magic.byteLength && byte === header[i]).length
    const isOtherKey =
      found.byteLength === header.byteLength &&
      bytesEqual(found.subarray(0, magic.byteLength), magic) &&
      // A flipped bit leaves most of the key check intact, whereas another key changes almost all of it.
      matching < CHECK_BYTES / 2
    return isOtherKey
      ? new AskeeError('store/wrong-key', `"${name}" was encrypted with another key`)
      : new AskeeError('store/damaged', `"${name}" is damaged, or is not a file of ${kind}`)
  }
  return {
    seal(name, plain) {
      const nonce = random.bytes(NONCE_BYTES)
      return concat(header, nonce, aeadEncrypt(key, nonce, concat(header, utf8(name)), plain))
    },
    open(name, sealed) {
      const found = sealed.subarray(0, header.byteLength)
      if (!bytesEqual(found, header)) throw refusal(found, name)
      const nonce = sealed.subarray(header.byteLength, header.byteLength + NONCE_BYTES)
      const body = sealed.subarray(header.byteLength + NONCE_BYTES)
      const isWhole = nonce.byteLength === NONCE_BYTES
      const plain = isWhole ? aeadDecrypt(key, nonce, concat(header, utf8(name)), body) : undefined
      if (plain === undefined) throw refusal(found, name)
      return plain
    },
  }
}
