import { createHash } from 'node:crypto'
import { constants } from 'node:fs'
import { type FileHandle, mkdir, open } from 'node:fs/promises'
import { dirname } from 'node:path'
import { errorCode, type IncomingBlock } from '@askee/core'
import { writeAll } from './block-files.ts'
import type { BlockFormat } from './format.ts'
import { type HashedPrefix, verifyStream } from './pieces.ts'

export const PARTIAL_FILE_SUFFIX = '.part'

/**
 * Creates or continues a partial file until it is a complete, verified and synced block file. The file has its final size from
 * the start, and its received part ends at the first chunk that does not authenticate. So it needs no sync and no record of its
 * progress, and a power cut costs only what had not reached the disk.
 * @throws AskeeError `blocks/other-bytes`, an I/O error, or the error of `block.read`
 */
export async function completePartialFile(
  path: string,
  format: BlockFormat,
  block: IncomingBlock,
): Promise<void> {
  const { digest, length } = block
  await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  const file = await open(path, constants.O_RDWR | constants.O_CREAT, 0o600)
  try {
    const prefix = await readPrefix(file, format, block)
    const { offset } = prefix
    if (offset === 0) await file.truncate(format.fileBytes(length))
    if (offset < length) {
      const pieces = verifyStream(digest, length, block.read(offset), prefix)
      const after = offset > 0 ? { file, offset } : undefined
      let position = after ? format.fileBytes(offset) : 0
      for await (const buffers of format.encode(digest, length, pieces, after))
        position = await writeAll(file.fd, buffers, position)
    }
    await file.sync()
  } finally {
    await file.close()
  }
}

async function readPrefix(
  file: FileHandle,
  format: BlockFormat,
  { digest, length }: IncomingBlock,
): Promise<HashedPrefix> {
  const hash = createHash('sha256')
  let offset = 0
  try {
    for await (const piece of format.read(file, digest, 0, length)) {
      hash.update(piece)
      offset += piece.byteLength
    }
  } catch (error) {
    if (errorCode(error) !== 'blocks/damaged') throw error
  }
  // An unencrypted file does not show where its received part ends, and starts over.
  const isWrong = offset === length && hash.copy().digest('hex') !== digest
  return isWrong ? { hash: createHash('sha256'), offset: 0 } : { hash, offset }
}
