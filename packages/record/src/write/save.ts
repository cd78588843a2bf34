import { createReadStream, createWriteStream } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { homedir, tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { claimingDiskSpace, renameWithRetry, toFileError } from '@askee/core'
import { asBuffer, invalidRecord } from '../bytes.ts'
import type { RecordListing } from '../format/listing.ts'
import { HEADER_PATH, SIGNATURE_PATH } from '../format/paths.ts'
import { RecordFiles } from '../verify/files.ts'
import { readHeader } from '../verify/index-reader.ts'
import { PathFinder, toListing } from './listing.ts'
import { checkTarget } from './target.ts'

export interface SavedRecord extends RecordListing {
  readonly path: string
  /** Present if it has replaced an earlier record. */
  readonly hasReplaced?: true
}

/**
 * Stores a streamed record under its name once it is complete, and reports what its author should know before publishing it.
 * @param home the folder whose path should not be published
 * @throws AskeeError `file/disk-full` if the record would take the disk's reserve, or as {@link checkTarget} does
 */
export async function saveRecord(
  stream: AsyncIterable<Uint8Array>,
  target: string,
  {
    home = homedir(),
    onProgress,
  }: { home?: string; onProgress?: ((bytes: number) => void) | undefined } = {},
): Promise<SavedRecord> {
  const path = resolve(target)
  const existing = await checkTarget(path)
  // The record is inspected as a file, and a device's folder cannot hold one.
  const scratch = existing === 'stream' ? await mkdtemp(join(tmpdir(), 'askee-record-')) : undefined
  const partial = scratch === undefined ? `${path}.${process.pid}.part` : join(scratch, 'record')
  const finder = new PathFinder(home)
  async function* watch(): AsyncGenerator<Uint8Array> {
    for await (const chunk of stream) {
      finder.add(asBuffer(chunk))
      onProgress?.(finder.bytes)
      yield chunk
    }
  }
  try {
    await pipeline(claimingDiskSpace(dirname(partial), watch()), createWriteStream(partial, { flush: true }))
    const found = await inspect(partial, finder, home)
    if (scratch === undefined) await renameWithRetry(partial, path)
    else await pipeline(createReadStream(partial), createWriteStream(path))
    return { path, ...found, ...(existing === 'record' && { hasReplaced: true }) }
  } catch (error) {
    throw toFileError(error, path) ?? error
  } finally {
    await rm(scratch ?? partial, { force: true, recursive: true })
  }
}

async function inspect(path: string, { bytes, first }: PathFinder, home: string): Promise<RecordListing> {
  using files = await RecordFiles.open(path, [HEADER_PATH, SIGNATURE_PATH])
  const { header } = await readHeader(files)
  if (header.version === 1) throw invalidRecord('the agent wrote version 1 of the record format')
  const homeFoundIn = first === undefined ? null : ((await files.pathAt(first)) ?? "the archive's directory")
  return toListing(header, bytes, home, homeFoundIn)
}
