import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join, resolve } from 'node:path'
import { threadId } from 'node:worker_threads'
import { renameWithRetry, systemTimers } from '@askee/core'

const LOCK_POLL_MS = 200

/** Names a thread of this process as the holder of a lock: the process id, followed by the id of a worker thread. */
function holderName(thread = threadId): string {
  return thread === 0 ? String(process.pid) : `${process.pid}.${thread}`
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
 * Returns the cache's subfolder `name`. If it is missing, `fill` creates its content in a scratch folder that is then renamed,
 * so an interrupted attempt never looks complete. Concurrent callers, as under `make -j`, wait until the first caller has
 * filled the folder.
 */
export async function ensureCachedFolder(
  name: string,
  fill: (folder: string) => Promise<void>,
): Promise<string> {
  const folder = join(toolchainCachePath(), name)
  const lock = `${folder}.lock`
  while (!existsSync(folder)) {
    await mkdir(toolchainCachePath(), { recursive: true })
    if (!(await tryLock(folder))) {
      await systemTimers.sleep(LOCK_POLL_MS)
      continue
    }
    const scratch = `${folder}.partial-${holderName()}`
    try {
      if (existsSync(folder)) break
      await mkdir(scratch, { recursive: true })
      await fill(scratch)
      await renameWithRetry(scratch, folder)
    } catch (error) {
      // The lock only saves work: another machine that shares the cache may have finished first.
      if (!existsSync(folder)) throw error
    } finally {
      await rm(scratch, { recursive: true, force: true })
      await rm(lock, { force: true })
    }
  }
  return folder
}

/**
 * Tries to create the folder's lock file. If a process that has exited left the lock behind, removes that lock and the
 * process's partial output.
 */
async function tryLock(folder: string): Promise<boolean> {
  const path = `${folder}.lock`
  try {
    await writeFile(path, holderName(), { flag: 'wx' })
    return true
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error
  }
  // The holder may not have written its process id yet.
  await systemTimers.sleep(LOCK_POLL_MS)
  const holder = await readHolder(folder)
  if (!isRunning(Number.parseInt(holder, 10))) await breakLock(folder, holder)
  return false
}

/** Releases the locks of a terminated worker thread. Waiting callers cannot detect its end, because its process still runs. */
export async function releaseLocksOfThread(thread: number): Promise<void> {
  const names = await readdir(toolchainCachePath()).catch(() => [])
  for (const name of names.filter((one) => one.endsWith('.lock'))) {
    const folder = join(toolchainCachePath(), name.slice(0, -'.lock'.length))
    if ((await readHolder(folder)) === holderName(thread)) await breakLock(folder, holderName(thread))
  }
}

async function readHolder(folder: string): Promise<string> {
  return /^[\d.]*/.exec(await readFile(`${folder}.lock`, 'utf8').catch(() => ''))?.[0] ?? ''
}

async function breakLock(folder: string, holder: string): Promise<void> {
  await rm(`${folder}.lock`, { force: true })
  await rm(`${folder}.partial-${holder}`, { recursive: true, force: true })
}

function isRunning(pid: number): boolean {
  try {
    return pid > 0 && process.kill(pid, 0)
  } catch {
    return false
  }
}
