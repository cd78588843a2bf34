/**
 * The ballast is a file that only occupies space. When another program has filled the disk, shrinking it lets the agent save a
 * pause or a revocation, stop and start. Every function here is best effort, and never throws.
 */
import { randomBytes } from 'node:crypto'
import { appendFileSync, lstatSync, truncateSync } from 'node:fs'
import { measureDisk, orUndefined, type Startable, type Timers } from '@askee/core'
import { KIB, MIB, MINUTE } from '@askee/core/units'

/** On a small disk, the ballast is only as large as the disk's reserve. */
const MAX_BALLAST_BYTES = 2 * MIB
/** The free space that one request needs. A revocation needs the most, for the logs of two databases. */
const REQUEST_BYTES = 256 * KIB
const REFILL_PERIOD = MINUTE

/**
 * Shrinks the ballast if the disk is full. A request gets only a part of it, because a program that is still writing takes
 * whatever is left over.
 */
export function releaseBallast(path: string, need: 'request' | 'start-or-stop'): void {
  const wanted = need === 'request' ? REQUEST_BYTES : MAX_BALLAST_BYTES
  const missing = wanted - (measureDisk(path)?.freeBytes ?? wanted)
  if (missing > 0) shrinkBallast(path, missing)
}

/** Shrinks the ballast whatever the disk reports. A quota that is used up shows only in a failed write. */
export function shrinkBallast(path: string, bytes: number = REQUEST_BYTES): void {
  orUndefined(() => {
    const found = lstatSync(path)
    if (found.isFile()) truncateSync(path, Math.max(0, found.size - bytes))
  })
}

/** Creates or grows the ballast, as far as that leaves space for a request. */
export function refillBallast(path: string): void {
  orUndefined(() => {
    const [disk, found] = [measureDisk(path), lstatSync(path, { throwIfNoEntry: false })]
    if (disk === undefined || found?.isFile() === false) return
    const missing = Math.min(MAX_BALLAST_BYTES, disk.reserveBytes) - (found?.size ?? 0)
    const bytes = Math.min(missing, disk.freeBytes - REQUEST_BYTES)
    // Random, because some file systems compress.
    if (bytes > 0) appendFileSync(path, randomBytes(bytes), { mode: 0o600 })
  })
}

/** Keeps the ballast filled. Start it last, so that it releases its space before anything else stops. */
export function createBallastService(path: string, timers: Timers): Startable {
  let cancel = (): void => {}
  return {
    async start() {
      refillBallast(path)
      cancel = timers.every(REFILL_PERIOD, () => refillBallast(path))
    },
    async stop() {
      cancel()
      releaseBallast(path, 'start-or-stop')
    },
  }
}
