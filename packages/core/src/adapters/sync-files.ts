import { constants } from 'node:fs'
import { lstat, open, readdir } from 'node:fs/promises'
import { dirname, join } from 'node:path'

/** Concurrent syncs share the commits of the file system's journal. */
const PARALLEL_SYNCS = 16
/** The file is gone, or it or its file system cannot be synced. Windows syncs neither folders nor read-only files. */
const SKIPPED_CODES: readonly unknown[] = [
  'ENOENT',
  'EACCES',
  'EPERM',
  'EBUSY',
  'EISDIR',
  'EINVAL',
  'ENOTSUP',
  'ENOSYS',
  'EROFS',
]

/** Makes files, whole folders and their names survive a power cut. Symbolic links are not followed. */
export async function syncFiles(paths: readonly string[]): Promise<void> {
  const all = new Set<string>()
  await forEach(paths, async (path) => {
    const found = await lstat(path)
    if (found.isFile() || found.isDirectory()) all.add(path)
    if (!found.isDirectory()) return
    for (const entry of await readdir(path, { recursive: true, withFileTypes: true }))
      if (entry.isFile() || entry.isDirectory()) all.add(join(entry.parentPath, entry.name))
  })
  for (const path of paths) all.add(dirname(path))
  await forEach([...all], async (path) => {
    const file = await open(path, process.platform === 'win32' ? constants.O_RDWR : constants.O_RDONLY)
    await file.sync().finally(() => file.close())
  })
}

async function forEach(paths: readonly string[], visit: (path: string) => Promise<void>): Promise<void> {
  const queue = paths.values()
  const drain = async (): Promise<void> => {
    for (const path of queue)
      await visit(path).catch((error: NodeJS.ErrnoException) => {
        if (!SKIPPED_CODES.includes(error.code)) throw error
      })
  }
  await Promise.all(Array.from({ length: PARALLEL_SYNCS }, drain))
}
