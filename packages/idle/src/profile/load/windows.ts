import { subscribe } from 'node:diagnostics_channel'
import os from 'node:os'
import type { Clock } from '@askee/core'
import { createLazyBinding, createLazySensor, type LibraryLoader } from '../system/library.ts'
import { createCpuSensor, sumCpuTimes, toPercent } from './cpu.ts'
import type { LoadSensors } from './sensors.ts'
import {
  bindExecutablePath,
  bindInterfaceTable,
  bindProcessTable,
  type WindowsProcess,
} from './windows-tables.ts'

interface Snapshot {
  /** CPU milliseconds that were available, and that were used, since some fixed time. */
  readonly capacity: number
  readonly busy: number
  /** The number of children that this process has started. */
  readonly spawned: number | null
  readonly own: readonly WindowsProcess[]
  readonly others: readonly WindowsProcess[]
}

const spawnCounter = createLazyBinding(() => {
  const counter = { count: 0 }
  subscribe('child_process', () => counter.count++)
  return counter
})

/** @param pid the process whose load, with that of its descendants, is left out */
export function createWindowsLoadSensors(
  load: LibraryLoader,
  clock: Pick<Clock, 'monotonic'>,
  pid = process.pid,
): LoadSensors {
  const listProcesses = createLazySensor(load, bindProcessTable)
  const pathReader = createLazyBinding(() => bindExecutablePath(load))
  const takeSnapshot = (): Snapshot | null => {
    const processes = listProcesses()
    if (processes === null) return null
    const [cpus, own] = [os.cpus(), findProcessTree(processes, pid)]
    return {
      capacity: clock.monotonic() * cpus.length,
      busy: sumCpuTimes(cpus).busy,
      spawned: spawnCounter()?.count ?? null,
      own: [...own],
      others: processes.filter((one) => !own.has(one)),
    }
  }
  return {
    processor: createCpuSensor(takeSnapshot, compareSnapshots),
    memory() {
      const processes = listProcesses()
      if (processes === null) return null
      const own = [...findProcessTree(processes, pid)].reduce((sum, { memoryBytes }) => sum + memoryBytes, 0)
      return toPercent(os.totalmem() - os.freemem() - own, os.totalmem())
    },
    interfaces: createLazySensor(load, bindInterfaceTable),
    programs: () =>
      listProcesses()?.map(({ name, pid }) => ({ name, executable: pathReader()?.(pid) ?? null })) ?? null,
  }
}

function findProcessTree(processes: readonly WindowsProcess[], root: number): Set<WindowsProcess> {
  const children = Map.groupBy(processes, ({ parent }) => parent)
  const tree = new Set(processes.filter(({ pid }) => pid === root))
  for (const { pid, created } of tree)
    for (const child of children.get(pid) ?? []) if (child.created >= created) tree.add(child)
  return tree
}

/**
 * Windows forgets the CPU time of a process that exits. The machine's total, which includes short programs such as compilers,
 * is therefore used only if none of our processes can have exited. Otherwise only the other programs that still run count.
 */
function compareSnapshots(before: Snapshot, after: Snapshot): number | null {
  const keyOf = ({ pid, created }: WindowsProcess): string => `${pid} ${created}`
  const earlier = new Map([...before.own, ...before.others].map((one) => [keyOf(one), one.cpuTime]))
  const usedBy = (processes: readonly WindowsProcess[]): number =>
    processes.reduce((sum, one) => sum + Math.max(0, one.cpuTime - (earlier.get(keyOf(one)) ?? 0)), 0)
  const running = new Set(after.own.map(keyOf))
  const isOwnKnown = before.spawned === after.spawned && before.own.every((one) => running.has(keyOf(one)))
  const rest = isOwnKnown ? after.busy - before.busy - usedBy(after.own) : 0
  return toPercent(Math.max(usedBy(after.others), rest), after.capacity - before.capacity)
}
