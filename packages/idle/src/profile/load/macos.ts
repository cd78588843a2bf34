import { execFile } from 'node:child_process'
import os from 'node:os'
import { createLazySensor, type LibraryLoader } from '../system/library.ts'
import { createCpuSensor, otherProgramsCpuPercent, sumCpuTimes, toPercent } from './cpu.ts'
import type { InterfaceCounters, LoadSensors, RunningProgram } from './sensors.ts'

const RUSAGE_INFO_V2 = 2
const RUSAGE_BYTES = 160
/** Offsets in `struct rusage_info_v2`: user and system time of the process, and of its children that have exited. */
const TIME_OFFSETS = [16, 24, 96, 104]
const MAX_CHILDREN = 1024
const COMMAND_TIMEOUT_MS = 4000
/** The memory use that the kernel's pressure levels "warning" and "critical" count as. Both exceed the default rule. */
const MEMORY_PERCENT_BY_LEVEL: Readonly<Record<number, number>> = { 2: 90, 4: 100 }

interface InterfaceRow extends InterfaceCounters {
  readonly name: string
  readonly bytesIn: number
  readonly packetsIn: number
}

/** Runs a command, and returns its output or null. */
type CommandRunner = (program: string, ...args: string[]) => Promise<string | null>

const runCommand: CommandRunner = (program, ...args) =>
  new Promise((resolve) => {
    // In the C locale, ps escapes the letters outside ASCII.
    const options = { timeout: COMMAND_TIMEOUT_MS, env: { LC_ALL: 'en_US.UTF-8' } }
    execFile(program, args, options, (error, output) => resolve(error ? null : output))
  })

export function createMacosLoadSensors(load: LibraryLoader, run = runCommand): LoadSensors {
  const readOwn = createLazySensor(load, bindOwnUsage)
  let previous: readonly InterfaceRow[] = []
  return {
    processor: createCpuSensor(() => {
      const own = readOwn()
      return own && { ...sumCpuTimes(os.cpus()), own: own.cpuTime }
    }, otherProgramsCpuPercent),
    async memory() {
      const statistics = (await run('/usr/bin/vm_stat')) ?? ''
      const level = Number(await run('/usr/sbin/sysctl', '-n', 'kern.memorystatus_vm_pressure_level'))
      return MEMORY_PERCENT_BY_LEVEL[level] ?? toPercent(parseUnreclaimableMemory(statistics), os.totalmem())
    },
    async interfaces() {
      const [before, rows] = [previous, parseInterfaces((await run('/usr/sbin/netstat', '-ibn')) ?? '')]
      previous = rows
      // Some adapters count the packets that they receive, but not their bytes.
      const isStuck = ({ name, isPhysical, packetsIn, bytesIn }: InterfaceRow): boolean => {
        const last = before.find((row) => row.name === name) ?? { packetsIn: 0, bytesIn: 0 }
        return isPhysical && packetsIn > last.packetsIn && bytesIn === last.bytesIn
      }
      if (rows.length === 0 || rows.some(isStuck)) return null
      return rows
        .filter(({ name }) => name !== 'lo0')
        .map(({ isPhysical, bytes, packets }) => ({ isPhysical, bytes, packets }))
    },
    programs: async () => (await run('/bin/ps', '-axww', '-o', 'comm='))?.split('\n').map(toProgram) ?? null,
  }
}

/** Returns a function that adds the CPU milliseconds of this process and its descendants. */
function bindOwnUsage(load: LibraryLoader): () => { cpuTime: number } {
  const system = load('/usr/lib/libSystem.B.dylib')
  const getUsage = system.func('int proc_pid_rusage(int, int, void *)')
  const listChildren = system.func('int proc_listchildpids(int, void *, int)')
  const timebase = new Uint32Array(2)
  system.func('int mach_timebase_info(void *)')(timebase)
  const [numerator = 1, denominator = 1] = timebase
  const [usage, children] = [Buffer.alloc(RUSAGE_BYTES), new Int32Array(MAX_CHILDREN)]
  return () => {
    let ticks = 0
    const tree = new Set([process.pid])
    for (const pid of tree) {
      if (getUsage(pid, RUSAGE_INFO_V2, usage) !== 0) continue
      for (const offset of TIME_OFFSETS) ticks += Number(usage.readBigUInt64LE(offset))
      const count = listChildren(pid, children, children.byteLength)
      for (const child of children.subarray(0, Math.max(0, count))) tree.add(child)
    }
    return { cpuTime: (ticks * numerator) / denominator / 1e6 }
  }
}

/** The bytes of wired and compressed memory, or NaN. macOS keeps the rest full by design, and frees it on demand. */
function parseUnreclaimableMemory(text: string): number {
  const field = (name: string): number => Number(new RegExp(`${name}:? +(\\d+)`).exec(text)?.[1])
  return (field('Pages wired down') + field('occupied by compressor')) * field('page size of')
}

/** Only the link rows count, because each address repeats them. The columns are read from the right: the address may be blank. */
function parseInterfaces(text: string): InterfaceRow[] {
  const rows = [...text.matchAll(/^(\S+) .*<Link#.* (\d+) +\d+ +(\d+) +(\d+) +\d+ +(\d+) +\d+ *$/gm)]
  return rows.map(([, name = '', packetsIn, bytesIn, packetsOut, bytesOut]) => ({
    name,
    isPhysical: /^en\d/.test(name),
    bytesIn: Number(bytesIn),
    packetsIn: Number(packetsIn),
    bytes: Number(bytesIn) + Number(bytesOut),
    packets: Number(packetsIn) + Number(packetsOut),
  }))
}

/** Users know an application by its bundle, whose executable may have another name. */
function toProgram(line: string): RunningProgram {
  const executable = line.trim()
  return { name: executable.replace(/\.app\/Contents\/MacOS\/[^/]+$/, ''), executable }
}
