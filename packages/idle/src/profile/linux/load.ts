import { type CpuTicks, toPercent } from '../load/cpu.ts'
import { listDirectory, readKernelFile } from './files.ts'

/** Reads CPU times in clock ticks. */
export function readCpuTicks(pid: number): CpuTicks | null {
  const first = /^cpu +(.*)$/m.exec(readKernelFile('/proc/stat') ?? '')?.[1]
  if (first === undefined) return null
  // Guest time is already included in user time.
  const [user = 0, nice = 0, system = 0, idle = 0, wait = 0, irq = 0, softirq = 0, steal = 0] = first
    .split(' ')
    .map(Number)
  const busy = user + nice + system + irq + softirq
  return { all: busy + idle + wait + steal, busy, own: ticksOfTree(pid) }
}

function ticksOfTree(pid: number): number {
  const stat = readKernelFile(`/proc/${pid}/stat`)
  // The process has exited, and its time was added to its parent's.
  if (stat === null) return 0
  // The process name may contain spaces and parentheses.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const time = fields.slice(11, 15).reduce((sum, field) => sum + Number(field), 0)
  return childrenOf(pid).reduce((sum, child) => sum + ticksOfTree(child), time)
}

/** Lists the children of a process, which the kernel reports separately for each thread. */
function childrenOf(pid: number): readonly number[] {
  return listDirectory(`/proc/${pid}/task`).flatMap((thread) =>
    (readKernelFile(`/proc/${pid}/task/${thread}/children`) ?? '').split(' ').filter(Boolean).map(Number),
  )
}

/** Resident anonymous memory of a process and its descendants, in bytes. */
export function readProcessTreeMemory(pid: number): number {
  const status = readKernelFile(`/proc/${pid}/status`) ?? ''
  const own = Number(/^RssAnon:\s+(\d+) kB$/m.exec(status)?.[1] ?? 0) * 1024
  return childrenOf(pid).reduce((sum, child) => sum + readProcessTreeMemory(child), own)
}

/** Percentage of the memory that other programs use: the total, minus the available memory, minus Askee's own. */
export function otherProgramsMemoryPercent(ownBytes: number): number | null {
  const info = readKernelFile('/proc/meminfo') ?? ''
  const field = (name: string): number => Number(new RegExp(`^${name}: +(\\d+) kB$`, 'm').exec(info)?.[1])
  const [total, available] = [field('MemTotal'), field('MemAvailable')]
  return toPercent(total - available - ownBytes / 1024, total)
}
