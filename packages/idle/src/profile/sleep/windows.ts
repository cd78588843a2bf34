import { createLazyBinding, type LibraryLoader } from '../system/library.ts'
import type { SleepLock } from './lock.ts'

const ES_SYSTEM_REQUIRED = 0x1
const ES_CONTINUOUS = 0x8000_0000

/** The execution state belongs to the thread, so all of its locks share it. */
const holders = new Set<SleepLock>()

/** Creates a lock that `powercfg /requests` lists under SYSTEM. */
export function createWindowsSleepLock(load: LibraryLoader): SleepLock {
  const setState = createLazyBinding(() =>
    load('kernel32.dll').func('uint32_t __stdcall SetThreadExecutionState(uint32_t)'),
  )
  const lock: SleepLock = {
    async acquire() {
      // The result is the previous state, or 0 on failure.
      if (setState()?.(ES_CONTINUOUS + ES_SYSTEM_REQUIRED)) holders.add(lock)
      return holders.has(lock)
    },
    release() {
      if (holders.delete(lock) && holders.size === 0) setState()?.(ES_CONTINUOUS)
    },
  }
  return lock
}
