import { statfsSync } from 'node:fs'
import { MIB } from '@askee/core/units'

const MAX_HEADROOM_BYTES = 64 * MIB
const HEADROOM_SHARE = 0.05

/** The free space that results may take. Some is left, so that the agent can still record a cancellation or a deletion. */
export function freeDiskBytes(path: string): number {
  try {
    const { bavail, blocks, bsize } = statfsSync(path)
    if (blocks > 0) return bavail * bsize - Math.min(MAX_HEADROOM_BYTES, HEADROOM_SHARE * blocks * bsize)
  } catch {
    // Where the file system does not report its size, only a failed write shows that it is full.
  }
  return Number.POSITIVE_INFINITY
}
