import { mkdir, open, readdir, readFile, stat, unlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { claimDiskSpace, fileErrorReason, type NodeId, renameWithRetry } from '@askee/core'
import {
  type BackupTarget,
  backupTargetError,
  isBackupObjectName,
  isFailoverRecordName,
  PIECE_NAME_PATTERN,
} from './target.ts'

const PREFIX = 'askee-'

/** Extracts the recovery key ID from the name of a backup folder. */
export function keyIdFromFolderName(name: string): NodeId {
  return name.slice(PREFIX.length) as NodeId
}

/** The name of the folder that holds the backups of one recovery key. */
export function backupFolderName(owner: string): string {
  return `${PREFIX}${owner}`
}

export interface FolderTarget extends BackupTarget {
  /** Returns the size of an object in bytes, or 0 if it does not exist. */
  sizeOf(name: string): Promise<number>
  pathOf(name: string): string
}

/**
 * Opens a backup target in a local folder. A missing folder is not created, and listing it fails. The reason is that the folder's
 * disk may be unmounted, so that backups would fill the very disk that they should protect.
 * @param owner the ID of the recovery key. Backups of several keys can share a folder.
 */
export function openFolderTarget(folder: string, owner: string): FolderTarget {
  const own = join(folder, backupFolderName(owner))
  const pathOf = (name: string): string =>
    PIECE_NAME_PATTERN.test(name) ? join(own, name.slice(0, 2), name) : join(own, name)
  const within = async <T>(work: () => Promise<T>): Promise<T> => {
    try {
      return await work()
    } catch (error) {
      throw backupTargetError(folder, `cannot be used: ${fileErrorReason(error)}`, error)
    }
  }
  const names = async (recursive: boolean): Promise<ReadonlySet<string>> => {
    if (!(await stat(folder)).isDirectory()) throw new Error('it is not a folder')
    const entries = (await readdir(own, { recursive, withFileTypes: true }).catch(ignoreMissing)) ?? []
    const files = entries.filter((entry) => entry.isFile()).map(({ name }) => name)
    return new Set(files.filter(isBackupObjectName))
  }
  return {
    name: folder,
    pathOf,
    list: () => within(() => names(true)),
    generations: () => within(() => names(false)),
    get: async (name) => {
      try {
        return new Uint8Array(await readFile(pathOf(name)))
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
        throw backupTargetError(folder, `cannot be read: ${fileErrorReason(error)}`, error)
      }
    },
    put: (name, bytes) =>
      within(async () => {
        const path = pathOf(name)
        // Control records go only beside existing backups. Otherwise the disk is not mounted, and no other machine
        // would see them. They are also small, and may use the disk's reserve.
        if (isFailoverRecordName(name)) return write(path, bytes)
        await mkdir(dirname(path), { recursive: true, mode: 0o700 })
        const claim = claimDiskSpace(own, bytes.byteLength)
        await write(path, bytes).finally(claim.release)
      }),
    sizeOf: async (name) => (await stat(pathOf(name)).catch(ignoreMissing))?.size ?? 0,
    seesOwner: async () => false,
    remove: (names) =>
      within(async () => {
        for (const name of names) await unlink(pathOf(name)).catch(ignoreMissing)
      }),
  }
}

/** Writes a file atomically, without blocking the event loop. */
async function write(path: string, bytes: Uint8Array): Promise<void> {
  const temporary = `${path}.tmp`
  const file = await open(temporary, 'w', 0o600)
  try {
    await file.writeFile(bytes)
    await file.sync()
  } catch (error) {
    // On a full disk the partial file would take space that no limit counts.
    await unlink(temporary).catch(() => undefined)
    throw error
  } finally {
    await file.close()
  }
  await renameWithRetry(temporary, path)
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error
}
