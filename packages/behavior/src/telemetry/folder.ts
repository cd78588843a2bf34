import { type FileHandle, open } from 'node:fs/promises'
import { relative, sep } from 'node:path'
import type { Timestamp } from '@askee/core'
import type { BehavioralEvent } from '../monitor/records.ts'
import {
  compareWithState,
  explainReadError,
  initialFileState,
  type ParseError,
  readNewEvents,
  type TelemetryFileState,
} from './file.ts'
import { type FileContent, openContent } from './file-content.ts'
import { detectFormat, type FileFormat, JSON_DOCUMENT_FILE_ID } from './format.ts'
import { defaultSourceOf, hasJsonName, listFiles, type SkippedFile } from './listing.ts'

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
  /** The errors that this call found. */
  readonly damages: readonly FileErrors[]
  /** The files in which only earlier calls found errors, with the number of those. */
  readonly earlierDamages: readonly Pick<FileErrors, 'file' | 'count'>[]
  readonly skipped: readonly SkippedFile[]
}

const MAX_SHOWN = 3
/** Maximum number of missing files to remember, in case they reappear under another name. */
const MAX_MISSING_FILES = 10_000

/**
 * Reads new telemetry and access logs from a folder, recursively, starting with the oldest file. Files may grow, rotate, be
 * compressed, be truncated or vanish meanwhile.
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
  const { paths, skipped } = await listFiles(folder)
  const files = new Set<TelemetryFileState>()
  const damages: FileErrors[] = []
  const earlierDamages: Pick<FileErrors, 'file' | 'count'>[] = []
  const sourceOf = (path: string): string => defaultSourceOf(relative(folder, path).replaceAll(sep, '/'))
  const keyOf = ({ id, path }: Pick<TelemetryFileState, 'id' | 'path'>): string =>
    id === JSON_DOCUMENT_FILE_ID ? `${id} ${path}` : id
  const states = Map.groupBy(known, keyOf)

  /** Opens a file, and passes it to `use` unless it is skipped. */
  async function withFile(
    path: string,
    use: (content: FileContent, format: FileFormat) => unknown,
  ): Promise<void> {
    let file: FileHandle | undefined
    try {
      file = await open(path, 'r')
      const content = await openContent(file)
      const format = await detectFormat(content, hasJsonName(path), now)
      if (typeof format === 'string') skipped.push({ file: path, why: format })
      else await use(content, format)
    } catch (error) {
      // The file was deleted after the folder was listed.
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return
      const why = explainReadError(error)
      if (hasJsonName(path)) damages.push({ file: path, count: 1, first: [{ line: 0, why }] })
      else skipped.push({ file: path, why })
    } finally {
      await file?.close()
    }
  }

  async function read(path: string, content: FileContent, format: FileFormat): Promise<void> {
    const key = keyOf({ id: format.id, path })
    const source = sourceOf(path)
    // Rotation renames and copies files, so any log with the same first line may be this one.
    const candidates = states.get(key) ?? []
    const skipAsCopy = (original: TelemetryFileState): void =>
      void skipped.push({ file: path, why: `it repeats the lines of ${relative(folder, original.path)}` })
    let start = initialFileState(path, format.id)
    for (const candidate of candidates.toSorted((a, b) => b.position - a.position)) {
      const relation = await compareWithState(content, candidate)
      if (relation === 'continues') {
        start = candidate
        break
      }
      if (relation === 'shorter' && files.has(candidate) && sourceOf(candidate.path) === source)
        return skipAsCopy(candidate)
    }
    const errors: FileErrors = { file: path, count: 0, first: [] }
    const onError = (one: ParseError): void => {
      if (++errors.count <= MAX_SHOWN) errors.first.push(one)
    }
    const end = await readNewEvents({ content, format, source, now, onEvent, onError }, start)
    if (files.has(start) && end.position === start.position) return skipAsCopy(start)
    const state = { ...end, path, invalid: (end.invalid ?? 0) + errors.count }
    files.add(state)
    states.set(key, [state, ...candidates])
    if (errors.count > 0) damages.push(errors)
    else if (state.invalid > 0) earlierDamages.push({ file: path, count: state.invalid })
  }

  const logs: { path: string; start: Timestamp; isCompressed: boolean }[] = []
  for (const path of paths)
    await withFile(path, ({ isCompressed }, { start }) => logs.push({ path, start, isCompressed }))
  // A file that is still being compressed is read after its original.
  logs.sort((a, b) => a.start - b.start || Number(a.isCompressed) - Number(b.isCompressed))
  for (const { path } of logs) await withFile(path, (content, format) => read(path, content, format))

  const present = new Set([...files].map(keyOf))
  const missing = known.filter((one) => !present.has(keyOf(one))).slice(0, MAX_MISSING_FILES)
  const byName = (a: { file: string }, b: { file: string }): number => (a.file < b.file ? -1 : 1)
  return {
    files: [...files, ...missing],
    damages: damages.sort(byName),
    earlierDamages,
    skipped: skipped.sort(byName),
  }
}
