import { readFileSync } from 'node:fs'
import { hostname } from 'node:os'
import { join } from 'node:path'

/** The file that holds the name of the computer that has locked a directory. A crash leaves it behind. */
export const LOCK_HOST_FILE = 'lock-host'

/** Returns the name in a directory's {@link LOCK_HOST_FILE}, unless it is this computer's, missing or damaged. */
export function findOtherLockHost(directory: string): string | undefined {
  try {
    const name = readFileSync(join(directory, LOCK_HOST_FILE), 'utf8')
    return name !== hostname() && /^\w[\w.-]{0,254}$/.test(name) ? name : undefined
  } catch {
    return undefined
  }
}
