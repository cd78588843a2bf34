import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { AskeeError, type Digest, decode, encode, errorCode, type Random } from '@askee/core'
import { hexDigest, hexId } from '@askee/core/schemas'
import { z } from 'zod'
import { writeDurably } from '../durable-file.ts'
import { createFileCipher, type FileCipher } from '../file-sealing.ts'
import { dropStaleStateDigests } from '../migrations/generations.ts'
import { writeSecondCopy } from '../second-copy.ts'
import {
  createFolderRollbackRecord,
  type FolderRollbackRecord,
  folderFileDigestsSchema,
} from './folder-record.ts'

const KIND = 'generations'
const NAME = ''
/** The key in `folders` under which the digests of state files are stored. Its `epoch` is the `count` at which they were valid. */
const STATE_FOLDER = 'remembered'
const MAX_BYTES = 1024 * 1024

const ENTRY = z.strictObject({
  /** The database's random ID. Empty while the database is being created, in which case any state is accepted. */
  epoch: z.union([hexId, z.literal('')]),
  generation: z.int().min(0),
  /** The size and digest of the database file after a clean close. Null while the database is open, and after a crash. */
  file: z.strictObject({ bytes: z.int().min(0), sha256: hexDigest }).nullable(),
})
const DATABASES = z.record(z.string().max(255), ENTRY)
const CONTENT = z.strictObject({
  v: z.literal(2),
  /** How many times this file has been written. Each database stores a copy, which reveals a rollback of this file. */
  count: z.int().min(0),
  databases: DATABASES,
  folders: z.record(z.string().max(255), folderFileDigestsSchema),
})

/** The last recorded state of one database. */
export type RecordedGeneration = z.output<typeof ENTRY>

/**
 * The file that records the newest generation of each database in a store. A database with a lower generation was rolled back.
 * Only one process may write this file (see `lockDirectory`).
 */
export interface GenerationsFile {
  get(name: string): RecordedGeneration | undefined
  /** Durably records the state of a database. */
  record(name: string, seen: RecordedGeneration): void
  /**
   * Turns off rollback detection for the next open of a database, as is needed after a restore. Call it only on the user's
   * command.
   * @returns a function that undoes this, in case the database turns out not to belong to this store
   */
  accept(name: string): () => void
  /** The number of durable writes of the generations file. */
  count(): number
  readonly path: string
  /**
   * Returns the rollback record of a folder. Call it once per folder while the store is open.
   * @param epoch the folder's random ID, which changes if the folder is recreated
   */
  folder(name: string, epoch: string): FolderRollbackRecord
  /** The digest of a state file's newest contents, if one is recorded. */
  stateDigest(name: string): string | undefined
  /** Durably records or clears that digest. If this throws, the previous one still applies. */
  recordStateDigest(name: string, digest: Digest | undefined): void
  /** The names of all recorded databases, sorted. */
  names(): readonly string[]
  /** Durably writes the generations file, even if it has no entries. If the file is missing later, the store was wiped. */
  persist(): void
}

/**
 * Opens or creates the encrypted file that records the newest generation of each database. It detects the rollback
 * of single databases. Detecting a rollback of the whole store needs a fingerprint that is kept elsewhere
 * (`assertNotRolledBack`).
 * @throws AskeeError `store/wrong-key`, `store/damaged`
 */
export function openGenerationsFile(
  components: { random: Random },
  init: { path: string; key: Uint8Array; hasSecondCopy?: boolean },
): GenerationsFile {
  const { path } = init
  const sealing = createFileCipher(components.random, init.key, KIND)
  const content = existsSync(path) ? read(path, sealing) : undefined
  const entries = new Map(Object.entries(content?.databases ?? {}))
  const folders = new Map(Object.entries(content?.folders ?? {}))
  let count = content?.count ?? 0
  dropStaleStateDigests(folders, count)

  const persist = (): void => {
    const digests = folders.get(STATE_FOLDER)
    if (digests !== undefined) folders.set(STATE_FOLDER, { ...digests, epoch: String(count + 1) })
    const databases = Object.fromEntries(entries)
    const next = { v: 2, count: count + 1, databases, folders: Object.fromEntries(folders) }
    const bytes = sealing.seal(NAME, encode(next))
    if (init.hasSecondCopy) writeSecondCopy(path, bytes)
    writeDurably(path, bytes)
    count++
  }
  const put = (name: string, seen: RecordedGeneration | undefined): void => {
    if (seen === undefined) entries.delete(name)
    else entries.set(name, seen)
    persist()
  }
  return {
    path,
    count: () => count,
    folder: (name, epoch) =>
      createFolderRollbackRecord(join(dirname(path), name), epoch, {
        get: () => folders.get(name),
        set(states) {
          if (states === undefined) folders.delete(name)
          else folders.set(name, states)
        },
        persist,
      }),
    stateDigest: (name) => folders.get(STATE_FOLDER)?.files[name]?.[0] ?? undefined,
    recordStateDigest(name, digest) {
      const before = folders.get(STATE_FOLDER) ?? { epoch: '', files: {} }
      const { [name]: recorded, ...others } = before.files
      if (recorded?.[0] === digest) return
      folders.set(STATE_FOLDER, { ...before, files: { ...others, ...(digest && { [name]: [digest] }) } })
      try {
        persist()
      } catch (error) {
        folders.set(STATE_FOLDER, before)
        throw error
      }
    },
    get: (name) => entries.get(name),
    record: put,
    accept(name) {
      const before = entries.get(name)
      put(name, { epoch: '', generation: 0, file: null })
      return () => put(name, before)
    },
    names: () => [...entries.keys()].sort(),
    persist,
  }
}

function read(path: string, sealing: FileCipher): z.output<typeof CONTENT> {
  const bytes = new Uint8Array(readFileSync(path))
  try {
    return decode(sealing.open(NAME, bytes.subarray(0, MAX_BYTES)), CONTENT, MAX_BYTES)
  } catch (cause) {
    if (errorCode(cause) === 'store/wrong-key') {
      throw new AskeeError('store/wrong-key', `${path} was encrypted with another key`, { path }, { cause })
    }
    const text = `${path}, which says how new the databases must be, is damaged. Restore it with the databases from one backup.`
    throw new AskeeError('store/damaged', text, { path }, { cause })
  }
}
