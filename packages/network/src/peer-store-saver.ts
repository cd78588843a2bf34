import { errorText, SerialQueue } from '@askee/core'
import {
  PEER_STORE_FIRST_WRITE_DELAY_MS,
  PEER_STORE_WRITE_DELAY_MS,
  PEER_STORE_WRITE_DELAY_PER_PEER_MS,
} from './defaults.ts'
import type { MeshParts } from './parts.ts'

interface Saver {
  /** Schedules a write. A change that can wait passes the size of the peer store, which lengthens the delay. */
  soon(peers?: number): void
  /** Writes one last time and ignores later save requests, so that the directory can then be removed or reused. */
  end(): Promise<void>
}

/** Debounces writes. The first write has a short delay and later writes have a longer one. `end` writes immediately. */
export function createSaver(
  write: () => Promise<void>,
  { clock, timers, logger }: MeshParts<'clock' | 'timers' | 'logger'>,
): Saver {
  const writes = new SerialQueue()
  let scheduled: { readonly at: number; readonly cancel: () => void } | undefined
  let delay = PEER_STORE_FIRST_WRITE_DELAY_MS
  let hasEnded = false
  const now = (): Promise<void> => {
    scheduled?.cancel()
    scheduled = undefined
    delay = PEER_STORE_WRITE_DELAY_MS
    return writes.run(write).catch((error: unknown) => {
      logger.warn({ error: errorText(error) }, 'peers could not be written to disk')
    })
  }
  return {
    soon(peers = 0) {
      const wait = delay + peers * PEER_STORE_WRITE_DELAY_PER_PEER_MS
      const at = clock.monotonic() + wait
      if (hasEnded || (scheduled !== undefined && scheduled.at <= at)) return
      scheduled?.cancel()
      scheduled = { at, cancel: timers.after(wait, () => void now()) }
    },
    end() {
      hasEnded = true
      return now()
    },
  }
}
