import type { Milliseconds } from '../ids.ts'

export interface Timers {
  /** Calls `callback` once after `delay`; the returned function cancels it. */
  after(delay: Milliseconds, callback: () => void): () => void
  /** Calls `callback` every `period`. The first call may come up to a second early. The returned function cancels it. */
  every(period: Milliseconds, callback: () => void): () => void
  /** Resolves after `delay`; rejects with the signal's reason if it is aborted first. */
  sleep(delay: Milliseconds, signal?: AbortSignal): Promise<void>
}
