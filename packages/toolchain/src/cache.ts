import { existsSync } from 'node:fs'
import { mkdir, readdir, rm } from 'node:fs/promises'
import { homedir, hostname } from 'node:os'
import { join, resolve } from 'node:path'
import { threadId } from 'node:worker_threads'
import { assertDiskSpace, renameWithRetry, syncFiles, systemTimers } from '@askee/core'

const LOCK_POLL_MS = 200
/** A caller that waits for a lock reports that after two seconds, and then each minute. */
const [FIRST_NOTE_POLLS, NOTE_PERIOD_POLLS] = [10, 300]
const SQLITE_BUSY = 5

/** The end of a scratch folder's name, which identifies a thread of this process. */
function scratchSuffix(thread = threadId): string {
  return `.partial-${hostname()}-${process.pid}.${thread}`
}

/** The folder for downloaded tools and what is built from them. Deleting it is safe. `ASKEE_CACHE` overrides it. */
export function toolchainCachePath(env: NodeJS.ProcessEnv = process.env): string {
  if (env.ASKEE_CACHE) return resolve(env.ASKEE_CACHE)
  if (process.platform === 'darwin') return join(homedir(), 'Library', 'Caches', 'askee')
  if (process.platform === 'win32')
    return join(env.LOCALAPPDATA || join(homedir(), 'AppData', 'Local'), 'askee-cache')
  return join(env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'askee')
}

/**
 * Returns the cache's subfolder `name`. If it is missing, `fill` creates its content in a scratch folder that is synced and renamed,
 * so neither an interruption nor a power cut leaves a partial one. Concurrent callers, as under `make -j`, wait until the first caller has
 * filled the folder.
 * @param note receives a line while this caller waits
 * @param signal ends that wait
 */
export async function ensureCachedFolder(
  name: string,
  fill: (folder: string) => Promise<void>,
  note: (text: string) => unknown = (text) => process.stderr.write(`${text}\n`),
  signal?: AbortSignal,
): Promise<string> {
  const folder = join(toolchainCachePath(), name)
  if (existsSync(folder)) return folder
  using lock = await acquireLock(
    name,
    () => note(`Waiting for another build, which prepares ${folder}`),
    signal,
  )
  const scratch = folder + scratchSuffix()
  try {
    if (existsSync(folder)) return folder
    // Only a lock of this machine shows that a folder was abandoned.
    if (lock.isHeld) await removeScratchFolders((other) => other.startsWith(`${name}.partial-${hostname()}-`))
    await mkdir(scratch, { recursive: true })
    // The content's size is unknown, so it is removed again if it has taken the disk's reserve.
    assertDiskSpace(toolchainCachePath(), 0)
    await fill(scratch)
    assertDiskSpace(toolchainCachePath(), 0)
    await syncFiles([scratch])
    await renameWithRetry(scratch, folder)
  } catch (error) {
    // Another machine that shares the cache, but not its locks, may have finished first.
    if (!existsSync(folder)) throw error
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
  return folder
}

/** `isHeld` is false if the cache is read-only, or its file system has no locks. */
type Lock = Disposable & { readonly isHeld: boolean }

/** Waits for the lock with this name. @param onWaiting called now and then meanwhile */
export async function acquireLock(
  name: string,
  onWaiting: () => unknown,
  signal?: AbortSignal,
): Promise<Lock> {
  for (let polls = 0; ; polls++) {
    const lock = await tryLock(name)
    if (lock !== undefined) return lock
    if (polls % NOTE_PERIOD_POLLS === FIRST_NOTE_POLLS) onWaiting()
    await systemTimers.sleep(LOCK_POLL_MS, signal)
  }
}

/**
 * Takes a file lock, which the system releases when the process or thread ends. Node offers such locks only through SQLite.
 * Returns undefined if the lock is taken.
 */
async function tryLock(name: string): Promise<Lock | undefined> {
  const { DatabaseSync } = await import('node:sqlite')
  const locks = join(toolchainCachePath(), 'locks')
  let database: InstanceType<typeof DatabaseSync> | undefined
  try {
    await mkdir(locks, { recursive: true })
    database = new DatabaseSync(join(locks, name))
    database.exec('PRAGMA journal_mode = OFF; BEGIN IMMEDIATE')
  } catch (error) {
    // Any other error means that the cache is read-only, or that its file system has no locks. They only save work.
    if ((error as { errcode?: number }).errcode === SQLITE_BUSY) return void database?.close()
  }
  return { isHeld: database?.isTransaction === true, [Symbol.dispose]: () => database?.close() }
}

/** Removes the partial output of a terminated worker thread. Its locks have ended with it. */
export function releaseLocksOfThread(thread: number): Promise<void> {
  return removeScratchFolders((name) => name.endsWith(scratchSuffix(thread)))
}

async function removeScratchFolders(isAbandoned: (name: string) => boolean): Promise<void> {
  const names = await readdir(toolchainCachePath()).catch(() => [])
  // A compiler that has outlived its parent may still write there.
  for (const name of names.filter(isAbandoned))
    await rm(join(toolchainCachePath(), name), { recursive: true, force: true }).catch(() => undefined)
}
