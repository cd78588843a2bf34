import { readKernelFile } from './files.ts'

/**
 * Percentage of the last ten seconds in which some process stalled on memory; null without kernel support. CPU pressure is not used,
 * because our own low-priority tasks would dominate it.
 */
export function readMemoryPressure(): number | null {
  const average = /^some avg10=([\d.]+)/.exec(readKernelFile('/proc/pressure/memory') ?? '')?.[1]
  return average === undefined ? null : Number(average)
}

/** The bytes of cached files in this process's cgroup, which the kernel frees on demand; null if they are unknown. */
export function readCgroupFileCache(read: typeof readKernelFile = readKernelFile): number | null {
  const groups = read('/proc/self/cgroup') ?? ''
  const [v1, v2] = [/^\d+:memory:(.*)$/m.exec(groups)?.[1], /^0::(.*)$/m.exec(groups)?.[1]]
  const root = v1 === undefined ? '/sys/fs/cgroup' : '/sys/fs/cgroup/memory'
  // A container may have its own cgroup mounted at the root.
  const stat = read(`${root}${v1 ?? v2 ?? ''}/memory.stat`) ?? read(`${root}/memory.stat`)
  if (stat === null) return null
  return stat.matchAll(/^(?:in)?active_file (\d+)$/gm).reduce((sum, [, bytes]) => sum + Number(bytes), 0)
}
