import { createHmac } from 'node:crypto'
import { promisify } from 'node:util'
import { zstdCompress, zstdDecompress } from 'node:zlib'
import { concat, type Random } from '@askee/core'
import type { Identity } from '@askee/keys'
import { createFileCipher, deriveKey } from '@askee/store'

/** The size of the pieces of a backup. Smaller pieces would deduplicate better, but there would be too many of them. */
export const PIECE_BYTES = 128 * 1024
/** Maximum size of a stored object: a piece plus its header, nonce, tag and compression flag. */
export const MAX_OBJECT_BYTES = PIECE_BYTES + 256

const compress = promisify(zstdCompress)
const decompress = promisify(zstdDecompress)
const PLAIN = Uint8Array.of(0)
const COMPRESSED = Uint8Array.of(1)

/** Compresses, encrypts and names backup objects, with keys derived from the recovery key. */
export interface BackupCipher {
  /** Returns a keyed hash of the piece, so that equal pieces are stored only once. It reveals nothing without the key. */
  nameOf(piece: Uint8Array): string
  seal(name: string, piece: Uint8Array): Promise<Uint8Array>
  /**
   * Decrypts a stored object.
   * @throws AskeeError `store/damaged` or `store/wrong-key` if the object is damaged, or was encrypted under another name or key
   */
  open(name: string, object: Uint8Array): Promise<Uint8Array>
}

export function createBackupCipher(key: Identity, random: Random): BackupCipher {
  const seed = key.exportSeed()
  const nameKey = deriveKey(seed, 'backup-names')
  const files = createFileCipher(random, seed, 'backup')
  return {
    nameOf: (piece) => createHmac('sha256', nameKey).update(piece).digest('hex'),
    async seal(name, piece) {
      const small = await compress(piece, { pledgedSrcSize: piece.byteLength })
      // Databases are already encrypted and do not compress.
      const isSmaller = small.byteLength < piece.byteLength
      return files.seal(name, isSmaller ? concat(COMPRESSED, small) : concat(PLAIN, piece))
    },
    async open(name, object) {
      const body = files.open(name, object)
      if (body[0] === PLAIN[0]) return body.subarray(1)
      return new Uint8Array(await decompress(body.subarray(1), { maxOutputLength: PIECE_BYTES }))
    },
  }
}
