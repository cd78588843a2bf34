/**
 * On Linux, puts the tests' temporary folders on a RAM disk, because databases sync to disk at every commit, and browsers
 * write whole profiles. Does nothing if TMPDIR is set.
 */
import { chmodSync, existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, statfsSync } from 'node:fs'

const MEMORY = '/dev/shm'
const PREFIX = 'askee-tests-'
/** Minimum size of a usable RAM disk: more than all tests write together. Containers often provide only 64 MiB. */
const MIN_BYTES = 4 * 2 ** 30

export function setup(): (() => void) | undefined {
  if (process.env.TMPDIR !== undefined || !isUsable()) return undefined
  removeAbandoned()
  const folder = mkdtempSync(`${MEMORY}/${PREFIX}${process.pid}-`)
  // Some tests read it as another user.
  chmodSync(folder, 0o755)
  process.env.TMPDIR = folder
  return () => rmSync(folder, { recursive: true, force: true })
}

/** Whether the RAM disk is large enough and allows executables. */
function isUsable(): boolean {
  try {
    const { bavail, bsize } = statfsSync(MEMORY)
    const mount = readFileSync('/proc/mounts', 'utf8').match(/^\S+ \/dev\/shm tmpfs (\S+)/m)?.[1]
    return bavail * bsize >= MIN_BYTES && mount !== undefined && !mount.split(',').includes('noexec')
  } catch {
    return false
  }
}

/** Frees the memory that killed test runs left behind. */
function removeAbandoned(): void {
  for (const name of readdirSync(MEMORY).filter((each) => each.startsWith(PREFIX))) {
    if (existsSync(`/proc/${Number.parseInt(name.slice(PREFIX.length), 10)}`)) continue
    try {
      rmSync(`${MEMORY}/${name}`, { recursive: true })
    } catch {
      // The folder belongs to another user.
    }
  }
}
