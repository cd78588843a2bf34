import type { LibraryLoader } from '../../profile/system/index.ts'
import type { ProcessControl } from './process-control.ts'

/** PROCESS_TERMINATE, PROCESS_VM_READ and PROCESS_QUERY_INFORMATION. */
const PROCESS_ACCESS = 0x0001 | 0x0010 | 0x0400
/** THREAD_SUSPEND_RESUME and THREAD_QUERY_INFORMATION. */
const THREAD_ACCESS = 0x0002 | 0x0040
/** FILETIME counts in units of 100 ns. */
const UNITS_PER_MILLISECOND = 10_000
/** Size of PROCESS_MEMORY_COUNTERS on 64-bit systems: the peak working set is at offset 8, the current one at 16. */
const COUNTERS_BYTES = 72

/** A kernel handle; null stands for NULL. */
type Handle = bigint | null

const fileTime = (): BigUint64Array => new BigUint64Array(1)

/**
 * Returns a function that opens a process. The open handle keeps its pid from being reused.
 * @throws if the system's libraries cannot be loaded
 */
export function createWindowsProcessOpener(load: LibraryLoader): (pid: number) => ProcessControl {
  const kernel = load('kernel32.dll')
  const openProcess = kernel.func('void * __stdcall OpenProcess(uint32_t, int, uint32_t)')
  const closeHandle = kernel.func('int __stdcall CloseHandle(void *)')
  const terminateProcess = kernel.func('int __stdcall TerminateProcess(void *, uint32_t)')
  const getThreadId = kernel.func('uint32_t __stdcall GetThreadId(void *)')
  const getTimes = kernel.func('int __stdcall GetThreadTimes(void *, void *, void *, void *, void *)')
  const getMemory = kernel.func('int __stdcall K32GetProcessMemoryInfo(void *, void *, uint32_t)')
  // Both return the thread's previous suspend count, or -1.
  const suspendThread = kernel.func('int __stdcall SuspendThread(void *)')
  const resumeThread = kernel.func('int __stdcall ResumeThread(void *)')
  // Unlike a Toolhelp snapshot, it does not list every thread of the system.
  const nextThread = load('ntdll.dll').func(
    'int __stdcall NtGetNextThread(void *, void *, uint32_t, uint32_t, uint32_t, _Out_ void **)',
  )

  const forEachThread = (process: Handle, action: (thread: Handle) => void): void => {
    let thread: Handle = null
    while (process) {
      const next: [Handle] = [null]
      const status = nextThread(process, thread, THREAD_ACCESS, 0, 0, next)
      if (thread) closeHandle(thread)
      if (status !== 0) return
      thread = next[0]
      action(thread)
    }
  }

  return (pid) => {
    let process: Handle = openProcess(PROCESS_ACCESS, 0, pid)
    // Summed over threads, exited ones included, because GetProcessTimes returns the caller's own times under Wine.
    const threadTimes = new Map<string, number>()
    return {
      // Windows counts suspensions. The count is kept at one, so that a watcher that dies leaves none behind.
      suspend: () =>
        forEachThread(process, (thread) => {
          if (suspendThread(thread) > 0) resumeThread(thread)
        }),
      resume: () =>
        forEachThread(process, (thread) => {
          while (resumeThread(thread) > 1);
        }),
      kill() {
        if (process) terminateProcess(process, 1)
      },
      isRunning: () => false,
      sample() {
        const memory = Buffer.alloc(COUNTERS_BYTES)
        if (!process || getMemory(process, memory, COUNTERS_BYTES) === 0) return null
        forEachThread(process, (thread) => {
          const [created, exited, system, user] = [fileTime(), fileTime(), fileTime(), fileTime()]
          if (getTimes(thread, created, exited, system, user) === 0) return
          const key = `${getThreadId(thread)} ${created[0]}`
          threadTimes.set(key, Math.max(threadTimes.get(key) ?? 0, Number(system[0]) + Number(user[0])))
        })
        const total = threadTimes.values().reduce((sum, time) => sum + time, 0)
        return {
          cpuTime: Math.round(total / UNITS_PER_MILLISECOND),
          residentBytes: Number(memory.readBigUInt64LE(16)),
          peakBytes: Number(memory.readBigUInt64LE(8)),
        }
      },
      close() {
        if (process) closeHandle(process)
        process = null
      },
    }
  }
}
