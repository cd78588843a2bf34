import { chmod, link, mkdir, open, readFile, stat, unlink } from 'node:fs/promises'
import { dirname } from 'node:path'
import { type Random, renameWithRetry, toHex } from '@askee/core'

/** Suffix of temporary files, which a crash may leave behind. */
export const TEMPORARY_SUFFIX = '.partial'

/** Returns a rejection handler that ignores one system error code and rethrows all other errors. */
function ignoring(code: string): (error: NodeJS.ErrnoException) => undefined {
  return (error) => {
    if (error.code !== code) throw error
  }
}

export function readIfExists(path: string): Promise<Uint8Array | undefined> {
  return readFile(path).then((bytes) => new Uint8Array(bytes), ignoring('ENOENT'))
}

/** Reads a file. If it is missing, creates it in a private folder with the bytes that `make` returns. */
export async function readOrCreate(
  path: string,
  make: () => Uint8Array | Promise<Uint8Array>,
  random: Random,
): Promise<Uint8Array> {
  const existing = await readIfExists(path)
  if (existing !== undefined) return existing
  await ensurePrivateFolder(dirname(path))
  return createFileIfAbsent(path, await make(), random)
}

/** Creates a folder with mode 0700, or restricts an existing one to it. */
export async function ensurePrivateFolder(path: string): Promise<void> {
  await mkdir(path, { recursive: true, mode: 0o700 })
  await chmod(path, 0o700)
}

/** Syncs a directory, which makes renames in it durable. */
export async function syncFolder(path: string): Promise<void> {
  // Windows cannot open a directory; NTFS journals renames by itself.
  if (process.platform === 'win32') return
  const folder = await open(path, 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}

async function writeTemporary(path: string, bytes: Uint8Array, random: Random): Promise<string> {
  const temporary = `${path}.${toHex(random.bytes(8))}${TEMPORARY_SUFFIX}`
  const file = await open(temporary, 'wx', 0o600)
  try {
    // Under sudo, the file would become root's, and its owner could no longer read it.
    const replaced = process.geteuid?.() === 0 ? await stat(path).catch(() => undefined) : undefined
    if (replaced !== undefined && replaced.uid !== 0) await file.chown(replaced.uid, replaced.gid)
    await file.writeFile(bytes)
    await file.sync()
  } catch (error) {
    await unlink(temporary).catch(() => undefined)
    throw error
  } finally {
    await file.close()
  }
  return temporary
}

/** Replaces a file atomically and durably. The new file has mode 0600 and keeps the owner of the old file. */
export async function replaceFile(path: string, bytes: Uint8Array, random: Random): Promise<void> {
  const temporary = await writeTemporary(path, bytes, random)
  try {
    await renameWithRetry(temporary, path)
  } catch (error) {
    await unlink(temporary).catch(() => undefined)
    throw error
  }
  await syncFolder(dirname(path))
}

/**
 * Atomically creates a file with mode 0600 unless it exists.
 * @returns the file's actual contents, so that concurrent callers all get the same bytes
 */
export async function createFileIfAbsent(
  path: string,
  bytes: Uint8Array,
  random: Random,
): Promise<Uint8Array> {
  const temporary = await writeTemporary(path, bytes, random)
  try {
    await link(temporary, path).catch(ignoring('EEXIST'))
  } finally {
    await unlink(temporary)
  }
  await syncFolder(dirname(path))
  return new Uint8Array(await readFile(path))
}

/**
 * Overwrites and deletes a file. Most modern disks keep the old sectors anyway, so data is truly erased only if it was encrypted
 * and its key is destroyed.
 */
export async function eraseFile(path: string): Promise<void> {
  const file = await open(path, 'r+').catch(ignoring('ENOENT'))
  if (file === undefined) return
  try {
    const { size } = await file.stat()
    await file.write(new Uint8Array(size), 0, size, 0)
    await file.sync()
  } finally {
    await file.close()
  }
  await unlink(path).catch(ignoring('ENOENT'))
  await syncFolder(dirname(path))
}
