import { createWriteStream } from 'node:fs'
import { rm } from 'node:fs/promises'
import { homedir } from 'node:os'
import { resolve } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { renameWithRetry, toFileError } from '@askee/core'
import { escapeTerminalText, formatCount } from '@askee/core/text'
import { asBuffer } from '../bytes.ts'
import { HEADER_PATH, SIGNATURE_PATH } from '../format/paths.ts'
import { RecordFiles } from '../verify/files.ts'
import { readHeader } from '../verify/index-reader.ts'

export interface SavedRecord {
  readonly path: string
  readonly bytes: number
  /** The node id with which it is signed. */
  readonly signer: string
  readonly tasks: number
  readonly warnings: string[]
}

/**
 * Stores a streamed record under its name once it is complete, and reports what its author should know before publishing it.
 * @param home the folder whose path should not be published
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
  const partial = `${path}.${process.pid}.part`
  const finder = new PathFinder(home)
  async function* watch(): AsyncGenerator<Uint8Array> {
    for await (const chunk of stream) {
      finder.add(asBuffer(chunk))
      onProgress?.(finder.bytes)
      yield chunk
    }
  }
  try {
    await pipeline(watch, createWriteStream(partial, { flush: true }))
    const found = await inspect(partial, finder.first, home)
    await renameWithRetry(partial, path)
    return { path, bytes: finder.bytes, ...found }
  } catch (error) {
    await rm(partial, { force: true })
    throw toFileError(error, path) ?? error
  }
}

/** Finds a folder's path in a stream. A task's name may have it without the root. */
class PathFinder {
  /** The offset of the first match. */
  first: number | undefined
  bytes = 0
  readonly #needles: Buffer[]
  #tail = Buffer.alloc(0)

  constructor(folder: string) {
    const parts = folder.split(/[\\/]/).filter((part) => part !== '' && !part.endsWith(':'))
    const words = parts.length === 1 ? ['', ...parts, ''] : [...parts, '']
    const separators = parts.length === 0 ? [] : folder.includes('\\') ? ['/', '\\'] : ['/']
    this.#needles = separators.map((separator) => Buffer.from(words.join(separator)))
  }

  add(chunk: Buffer): void {
    const text = Buffer.concat([this.#tail, chunk])
    for (const needle of this.#needles) {
      const at = text.indexOf(needle)
      if (at >= 0) this.first ??= this.bytes - this.#tail.byteLength + at
    }
    this.#tail = text.subarray(
      text.byteLength - Math.min(text.byteLength, (this.#needles[0]?.byteLength ?? 1) - 1),
    )
    this.bytes += chunk.byteLength
  }
}

async function inspect(
  path: string,
  mention: number | undefined,
  home: string,
): Promise<Pick<SavedRecord, 'signer' | 'tasks' | 'warnings'>> {
  using files = await RecordFiles.open(path, [HEADER_PATH, SIGNATURE_PATH])
  const { signer, tasks, lost } = (await readHeader(files)).header
  const warnings: string[] = []
  if (lost > 0)
    warnings.push(
      `the agent no longer has all data of ${formatCount(lost, 'task')}, which therefore cannot be replayed. See askee help researchers/records#missing-data`,
    )
  if (mention !== undefined)
    warnings.push(
      escapeTerminalText(
        `the job's own data names your folder ${home}, first in ${await files.pathAt(mention)}. A replay needs it unchanged. See askee help researchers/records#what-a-record-reveals`,
      ),
    )
  return { signer, tasks, warnings }
}
