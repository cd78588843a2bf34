import { createHash, randomUUID } from 'node:crypto'
import { constants, createReadStream } from 'node:fs'
import { access, mkdir, open, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import {
  AskeeError,
  claimingDiskSpace,
  fileErrorReason,
  type Milliseconds,
  renameWithRetry,
  systemClock,
} from '@askee/core'
import { usageError } from '../../exit.ts'

/** The marker file that records which campaign an output folder belongs to. */
const MARKER_FILE = '.askee-campaign'
const RESULT = /^(\d+)\.(?:out|failed)$/
/** Matches the temporary file of a result that is being written, or that a killed command left behind. */
const TEMPORARY_FILE = /^\.(\d+)\.out\..*part$/
/** A temporary file that has not changed for this long counts as abandoned. */
const ABANDONED_AFTER_MS: Milliseconds = 600_000

type Pieces = Iterable<Uint8Array> | AsyncIterable<Uint8Array>

/**
 * The output folder of one campaign. Files are written atomically, and never mixed with another campaign's results.
 * Several commands may write the same results concurrently.
 */
export class OutputFolder {
  readonly path: string
  /** The result files whose content, according to {@link compare}, differs from the accepted result. */
  readonly changed: string[] = []
  readonly #written: Set<number>
  /** Temporary files that existed when the folder was opened. */
  readonly #parts: readonly string[]
  #campaign: string

  private constructor(path: string, campaign: string, written: Set<number>, parts: readonly string[]) {
    this.path = path
    this.#campaign = campaign
    this.#written = written
    this.#parts = parts
  }

  /**
   * Opens an output folder. Creates the folder if it is missing, and otherwise notes which results it already holds.
   * @param campaign the campaign whose results may already be there; empty for a new campaign
   * @throws AskeeError `cli/usage` if the folder holds another campaign's results or is not writable
   */
  static async open(path: string, campaign = ''): Promise<OutputFolder> {
    const names = await mkdir(path, { recursive: true })
      .then(() => access(path, constants.W_OK | constants.X_OK))
      .then(() => readdir(path))
      .catch((error: unknown) => {
        throw usageError(`results cannot be written to ${path}: ${fileErrorReason(error)}`)
      })
    const written = new Set(names.flatMap((name) => RESULT.exec(name)?.[1] ?? []).map(Number))
    const owner = await ownerOf(path)
    if (written.size > 0 && (owner === '' || owner !== campaign)) {
      const whose = owner === '' ? '' : ` of job ${owner.slice(0, 12)}`
      throw usageError(
        `${path} holds results${whose} already (${names.find((name) => RESULT.test(name))}): name a new or empty folder. Nothing was sent or changed.`,
      )
    }
    const parts = names.filter((name) => TEMPORARY_FILE.test(name))
    const folder = new OutputFolder(path, campaign, written, parts)
    await folder.#removeParts((index) => owner !== campaign || written.has(index))
    if (campaign !== '') await folder.belongTo(campaign)
    return folder
  }

  /** Assigns the folder to a campaign. */
  async belongTo(campaign: string): Promise<void> {
    this.#campaign = campaign
    const part = join(this.path, `${MARKER_FILE}.${randomUUID()}`)
    try {
      await writeFile(part, `${campaign}\n`, { flush: true })
      // Atomic, so that another command never reads an empty marker.
      await renameWithRetry(part, join(this.path, MARKER_FILE))
    } catch (cause) {
      await rm(part, { force: true }).catch(() => undefined)
      throw this.#failure(MARKER_FILE, fileErrorReason(cause))
    }
  }

  /** Whether this or an earlier command has written the result. */
  has(index: number): boolean {
    return this.#written.has(index)
  }

  /** Lists a file in {@link changed} if it differs from the accepted result. The file stays, as the user may have edited it. */
  async compare(index: number, pieces: Pieces, ending: 'out' | 'failed'): Promise<void> {
    const path = join(this.path, `${index}.${ending}`)
    const found = await hashOf(createReadStream(path)).catch(() => undefined)
    const expected = await hashOf(pieces)
    // A folder may also have the output of a task that trapped as `.out`.
    if (found === undefined && ending === 'failed') return
    if (found !== expected) this.changed.push(path)
  }

  /**
   * Writes a task's output atomically.
   * @param ending `failed` for the partial output of a task that trapped, so that it is not mistaken for a result
   * @throws AskeeError `cli/output` if the file could not be written; no partial file remains
   */
  async write(index: number, pieces: Pieces, ending: 'out' | 'failed' = 'out'): Promise<void> {
    const name = `${index}.${ending}`
    const path = join(this.path, name)
    const part = join(this.path, `.${index}.out.${randomUUID()}.part`)
    try {
      const file = await open(part, 'w')
      try {
        await file.writeFile(claimingDiskSpace(this.path, pieces))
        await file.datasync()
      } finally {
        await file.close()
      }
      if ((await ownerOf(this.path)) !== this.#campaign)
        throw this.#failure(name, 'another job now uses the folder')
      await renameWithRetry(part, path).catch((error: unknown) =>
        // Another command wrote the same result, and removed this part.
        access(path).catch(() => {
          throw error
        }),
      )
    } catch (cause) {
      await rm(part, { force: true }).catch(() => undefined)
      throw cause instanceof AskeeError ? cause : this.#failure(name, fileErrorReason(cause))
    }
    this.#written.add(index)
    await this.#removeParts((one) => one === index)
  }

  /** Deletes a result that has turned out to be wrong. */
  async remove(index: number): Promise<void> {
    for (const name of [`${index}.out`, `${index}.failed`]) {
      await rm(join(this.path, name), { force: true }).catch((cause: unknown) => {
        throw new AskeeError(
          'cli/output',
          `${join(this.path, name)} is wrong, but was not deleted: ${fileErrorReason(cause)}`,
        )
      })
    }
    this.#written.delete(index)
  }

  /** Removes the temporary files that are abandoned or no longer needed. Another command may still be writing the rest. */
  async #removeParts(isOver: (index: number) => boolean): Promise<void> {
    for (const name of this.#parts) {
      const part = join(this.path, name)
      if (isOver(Number(TEMPORARY_FILE.exec(name)?.[1])) || (await isAbandoned(part)))
        await rm(part, { force: true }).catch(() => undefined)
    }
  }

  #failure(name: string, why: string): AskeeError {
    return new AskeeError('cli/output', `${join(this.path, name)} was not written: ${why}`)
  }
}

async function hashOf(pieces: Pieces): Promise<string> {
  const hash = createHash('sha256')
  for await (const piece of pieces) hash.update(piece)
  return hash.digest('hex')
}

async function isAbandoned(part: string): Promise<boolean> {
  const changed = await stat(part).catch(() => undefined)
  return changed !== undefined && systemClock.now() - changed.mtimeMs > ABANDONED_AFTER_MS
}

async function ownerOf(path: string): Promise<string> {
  return (await readFile(join(path, MARKER_FILE), 'utf8').catch(() => '')).trim()
}
