import { type AskeeError, digestOf } from '@askee/core'
import { hexDigest } from '@askee/core/schemas'
import { z } from 'zod'
import { ACCEPT_RESTORED_COMMAND, pathError } from '../errors.ts'

/**
 * Maximum number of digests that are accepted for one file at the same time. Each failed write in a row adds a digest, because
 * the file may hold either the old or the new contents afterwards.
 */
const MAX_STATES = 64
const STATE = hexDigest.nullable()
/** For each file, the SHA-256 digests of its acceptable contents, newest last; null means that it may be absent. */
const FILES = z.record(z.string().max(255), z.array(STATE).min(1).max(MAX_STATES))
export const folderFileDigestsSchema = z.strictObject({ epoch: z.string().max(64), files: FILES })

type State = z.output<typeof STATE>
type FileStates = z.output<typeof FILES>
export type FolderFileDigests = z.output<typeof folderFileDigestsSchema>

/**
 * Rollback detection for a folder. The record holds each file's digest, and so reveals files that were rolled back, removed, or
 * put back after their deletion. The caller must call `changing` before each change to a file.
 */
export interface FolderRollbackRecord {
  /**
   * Returns which folder the stored record describes:
   * - `this`: the current folder
   * - `none`: no record is stored
   * - `another`: an earlier folder at the same path. The caller must verify that the folder was really recreated.
   */
  known(): 'this' | 'none' | 'another'
  /**
   * Durably records that a file is about to be written, or removed if `next` is null. After a crash, both the old and the new
   * state of the file are then accepted. Call `check` first. If `changing` throws, the caller may still remove the file and then
   * call `changing` again.
   * @returns a function to call after the change, with the file's actual contents
   */
  changing(file: string, next: Uint8Array | null): (now: Uint8Array | null) => void
  /**
   * Compares the folder's files with the record. If this folder has no record yet, its current files are recorded.
   * @param found the contents of every file in the folder
   * @returns files whose removal was interrupted, which the caller must delete
   * @throws AskeeError `store/rolled-back` for the first file that does not match
   */
  check(found: ReadonlyMap<string, Uint8Array>): string[]
  /** The files that do not match the record, sorted by name. */
  differing(found: ReadonlyMap<string, Uint8Array>): string[]
  /** Durably clears the record, so that the next `check` accepts the folder as it is. Call it only on the user's command. */
  forget(): void
}

/**
 * Creates the rollback record of a folder.
 * @param path the folder, for error messages
 * @param epoch the folder's random ID, which changes if the folder is recreated
 * @param storage storage for the record: `get` and `set` work in memory, and `persist` writes it to disk or throws
 */
export function createFolderRollbackRecord(
  path: string,
  epoch: string,
  storage: {
    get(): FolderFileDigests | undefined
    set(states: FolderFileDigests | undefined): void
    persist(): void
  },
): FolderRollbackRecord {
  const known = (): FileStates | undefined =>
    storage.get()?.epoch === epoch ? storage.get()?.files : undefined

  /** For each file, the digests that its unfinished writes will produce. */
  const pending = new Map<string, State[]>()
  const settled = new Map<string, State>()

  const statesOf = (file: string): State[] => [settled.get(file) ?? null, ...(pending.get(file) ?? [])]
  const note = (file: string): void => {
    const { [file]: _, ...others } = known() ?? {}
    const states = [...new Set(statesOf(file))].slice(-MAX_STATES)
    const isGone = states.length === 1 && states[0] === null
    storage.set({ epoch, files: isGone ? others : { ...others, [file]: states } })
  }
  const persistOr = (undo: () => void): void => {
    try {
      storage.persist()
    } catch (error) {
      undo()
      throw error
    }
  }
  const differing = (found: ReadonlyMap<string, Uint8Array>): string[] => {
    const states = known()
    if (states === undefined) return []
    return [...new Set([...Object.keys(states), ...found.keys()])].sort().filter((file) => {
      const allowed = states[file]
      if (allowed === undefined) return true
      // A removal may have been interrupted between overwriting and unlinking.
      return allowed.at(-1) !== null && !allowed.includes(digest(found.get(file)))
    })
  }

  return {
    known: () => (storage.get() === undefined ? 'none' : known() === undefined ? 'another' : 'this'),
    changing(file, next) {
      const state = digest(next)
      // A new change supersedes a removal that could not be recorded.
      const before = (pending.get(file) ?? []).filter((earlier) => earlier !== null)
      pending.set(file, [...before, state])
      note(file)
      persistOr(() => {
        // A removal may proceed anyway; the next write of the record includes it.
        if (state === null) return
        pending.set(file, before)
        note(file)
      })
      return (now) => {
        const isFirst = (settled.get(file) ?? null) === null
        const rest = pending.get(file) ?? []
        const own = rest.indexOf(state)
        if (own >= 0) rest.splice(own, 1)
        settled.set(file, digest(now))
        note(file)
        // A new file's completion can wait for the next write of the record. The first start creates dozens of keys.
        if (!isFirst) storage.persist()
      }
    },
    check(found) {
      const [first] = differing(found)
      if (first !== undefined) throw rolledBack(`${path}/${first}`, found.has(first))
      const [before, states] = [storage.get(), known()]
      const removed = [...found.keys()].filter((file) => states?.[file]?.at(-1) === null)
      for (const [file, bytes] of found) if (!removed.includes(file)) settled.set(file, digest(bytes))
      const now = Object.fromEntries([...settled].map(([file, state]) => [file, [state]]))
      if (JSON.stringify(states) !== JSON.stringify(now)) {
        storage.set({ epoch, files: now })
        persistOr(() => storage.set(before))
      }
      return removed
    },
    differing,
    forget() {
      const states = storage.get()
      storage.set(undefined)
      persistOr(() => storage.set(states))
    },
  }
}

function digest(bytes: Uint8Array | null = null): State {
  return bytes === null ? null : digestOf(bytes)
}

function rolledBack(path: string, isThere: boolean): AskeeError {
  const what = isThere ? 'differs from what was last written' : 'has disappeared'
  const text = `${what}: an older copy was put back, or somebody removed it. Put the newest copy of the folder back; if you put this one there yourself: ${ACCEPT_RESTORED_COMMAND}`
  return pathError('store/rolled-back', path, text)
}
