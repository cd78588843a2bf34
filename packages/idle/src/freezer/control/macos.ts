import type { LibraryLoader } from '../../profile/system/index.ts'
import type { ProcessTable } from './posix.ts'

const RUSAGE_INFO_V4 = 4
const RUSAGE_BYTES = 296
/** Offsets in `struct rusage_info_v4`. The footprint is what Activity Monitor shows, compressed memory included. */
const FIELDS = { userTime: 16, systemTime: 24, footprint: 72, startTime: 80, peakFootprint: 240 } as const

/** @throws if the system's library cannot be loaded */
export function createMacosProcessTable(load: LibraryLoader): ProcessTable {
  const system = load('/usr/lib/libSystem.B.dylib')
  const pidRusage = system.func('int proc_pid_rusage(int, int, void *)')
  const timebase = new Uint32Array(2)
  system.func('int mach_timebase_info(void *)')(timebase)
  // A tick is one nanosecond on Intel, and 125/3 on Apple silicon.
  const [numerator = 1, denominator = 1] = timebase
  const read = (pid: number): ((field: keyof typeof FIELDS) => number) | null => {
    const usage = Buffer.alloc(RUSAGE_BYTES)
    if (pidRusage(pid, RUSAGE_INFO_V4, usage) !== 0) return null
    return (field) => Number(usage.readBigUInt64LE(FIELDS[field]))
  }
  return {
    startTime: (pid) => read(pid)?.('startTime').toString() ?? null,
    sample(pid) {
      const field = read(pid)
      if (field === null) return null
      return {
        cpuTime: Math.round(((field('userTime') + field('systemTime')) * numerator) / denominator / 1e6),
        residentBytes: field('footprint'),
        peakBytes: field('peakFootprint'),
      }
    },
    isRunning: () => false,
  }
}
