import { open, readdir, stat } from 'node:fs/promises'
import { join, relative, sep } from 'node:path'
import { fileErrorReason, type Timestamp, toFileError } from '@askee/core'
import type { BehavioralEvent } from '../monitor/records.ts'
import { JSON_DOCUMENT_FILE_ID, type ParseError, readNewEvents, type TelemetryFileState } from './file.ts'

/** The parse errors in one file. */
export interface FileErrors {
  readonly file: string
  /** Total number of errors. `first` lists only a few. */
  count: number
  readonly first: ParseError[]
}

export interface FolderReadResult {
  /** Read positions, to pass to the next call. */
  readonly files: readonly TelemetryFileState[]
  readonly damages: readonly FileErrors[]
}

/** Matches the names of telemetry files, including rotated ones such as events.jsonl.1 and events.jsonl-20261220. */
const TELEMETRY = /\.jsonl?(?:[.-]\d+)?$/i
const MAX_SHOWN = 3
/** Maximum number of missing files to remember, in case they reappear under another name. */
const MAX_MISSING_FILES = 10_000

/**
 * Reads new telemetry from a folder, recursively. Files may grow, rotate, be truncated or vanish meanwhile.
 * @param known `files` from the previous call
 * @param onEvent called with each event
 * @throws AskeeError `file/*` if the folder cannot be read
 */
export async function readFolder(
  folder: string,
  known: readonly TelemetryFileState[],
  now: Timestamp,
  onEvent: (event: BehavioralEvent) => void,
): Promise<FolderReadResult> {
  const paths = await listTelemetryFiles(folder)
  const files = new Map<string, TelemetryFileState>()
  const damages: FileErrors[] = []
  const keyOf = (path: string, id: string): string => `${id} ${path}`
  const byPathAndId = new Map(known.map((one) => [keyOf(one.path, one.id), one]))
  /** The previous read positions by file id, so that a renamed file is recognized. */
  const logs = new Map(known.toReversed().map((one) => [one.id, one]))
  for (const path of paths) {
    const errors: FileErrors = { file: path, count: 0, first: [] }
    const onError = (one: ParseError): void => {
      if (++errors.count <= MAX_SHOWN) errors.first.push(one)
    }
    const source = relative(folder, path).replaceAll(sep, '/').replace(TELEMETRY, '')
    // Rotation renames and copies files, so the same first line means the same log.
    const find = (id: string) =>
      byPathAndId.get(keyOf(path, id)) ?? (id === JSON_DOCUMENT_FILE_ID ? undefined : logs.get(id))
    try {
      const file = await open(path, 'r')
      const reader = { path, source, now, onEvent, onError }
      try {
        const state = await readNewEvents(reader, file, find)
        if (state !== undefined) files.set(path, state)
        if (state !== undefined && !logs.has(state.id)) logs.set(state.id, state)
      } finally {
        await file.close()
      }
    } catch (error) {
      // The file was deleted after the folder was listed.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') continue
      onError({ line: 0, why: fileErrorReason(error) })
    }
    if (errors.count > 0) damages.push(errors)
  }
  const missing = known.filter((one) => !files.has(one.path))
  return { files: [...files.values(), ...missing.slice(0, MAX_MISSING_FILES)], damages }
}

/** @throws AskeeError `file/*` if the folder cannot be read */
export async function listTelemetryFiles(folder: string): Promise<readonly string[]> {
  try {
    const names = await readdir(folder, { recursive: true })
    const paths = names.filter((name) => TELEMETRY.test(name)).map((name) => join(folder, name))
    const entries = await Promise.all(paths.map((path) => stat(path).catch(() => undefined)))
    return paths.filter((_, i) => entries[i]?.isFile()).sort()
  } catch (error) {
    throw toFileError(error, folder) ?? error
  }
}
