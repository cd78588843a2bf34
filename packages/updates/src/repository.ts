import { type FileHandle, open } from 'node:fs/promises'
import { join } from 'node:path'
import { AskeeError, type Timers, toFileError } from '@askee/core'
import { httpGet } from '@askee/network'
import { createUpdateError } from './errors.ts'

/** A download is aborted if it gets fewer bytes in `PROGRESS_INTERVAL_MS`. At that speed, a release would take over a day. */
const MIN_PROGRESS_BYTES = 10_000
const PROGRESS_INTERVAL_MS = 10_000

/** A folder of static files, on a disk or on a website. */
export interface ReleaseRepository {
  /**
   * Reads a whole file, or returns undefined if it does not exist.
   * @param path a relative path with forward slashes
   * @throws AskeeError `update/endless-data`, `update/slow-retrieval`, `update/unreachable`
   */
  read(path: string, maxBytes: number): Promise<Buffer | undefined>
}

/** Opens the repository at an HTTP or HTTPS URL, or in a folder. */
export function openRepository(from: string, timers: Pick<Timers, 'every'>): ReleaseRepository {
  const isWebsite = /^https?:\/\//i.test(from)
  return {
    async read(path, maxBytes) {
      const place = isWebsite ? `${from.replace(/\/+$/, '')}/${path}` : join(from, path)
      const slow = new AbortController()
      let received = 0
      let before = 0
      const stopChecks = timers.every(PROGRESS_INTERVAL_MS, () => {
        if (received - before < MIN_PROGRESS_BYTES) slow.abort()
        before = received
      })
      try {
        const source = await (isWebsite ? download(place, slow.signal) : readFile(place))
        if (source === undefined) return undefined
        const pieces: Uint8Array[] = []
        for await (const piece of source) {
          received += piece.byteLength
          // Leaving the loop closes the file or the connection.
          if (received > maxBytes) {
            const text = `${place} is larger than allowed (${maxBytes} bytes). Nothing of it was kept.`
            throw createUpdateError('update/endless-data', text)
          }
          pieces.push(piece)
        }
        return Buffer.concat(pieces)
      } catch (error) {
        if (slow.signal.aborted) {
          const text = `${place} is downloading too slowly. Try again later, or from another place.`
          throw createUpdateError('update/slow-retrieval', text, error)
        }
        if (error instanceof AskeeError) throw error
        throw createUpdateError('update/unreachable', `${place} cannot be read (${reasonOf(error)}).`, error)
      } finally {
        stopChecks()
      }
    },
  }
}

async function download(url: string, signal: AbortSignal): Promise<AsyncIterable<Uint8Array> | undefined> {
  const response = await httpGet(new URL(url), { accept: '*/*', allowPrivate: true, signal })
  const { statusCode: status = 0 } = response
  if (status === 200) return response
  response.destroy()
  if (status === 404 || status === 403 || status === 410) return undefined
  const hint = status >= 300 && status < 400 ? ': it redirects. Name the address that it redirects to' : ''
  throw createUpdateError('update/unreachable', `${url} answers with status ${status}${hint}.`)
}

async function readFile(path: string): Promise<AsyncIterable<Uint8Array> | undefined> {
  try {
    return chunksOf(await open(path))
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
    throw toFileError(error, path) ?? error
  }
}

/** Yields a file's chunks and closes it before finishing, because Windows cannot remove a folder with an open file. */
async function* chunksOf(file: FileHandle): AsyncIterable<Uint8Array> {
  try {
    yield* file.createReadStream()
  } finally {
    await file.close()
  }
}

function reasonOf(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException
  return code ?? message
}
