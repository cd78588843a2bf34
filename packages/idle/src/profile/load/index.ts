import type { Clock } from '@askee/core'
import { otherProgramsMemoryPercent, readCpuTicks, readProcessTreeMemory } from '../linux/load.ts'
import { listPrograms } from '../linux/programs.ts'
import { readInterfaces } from '../linux/traffic.ts'
import { loadLibrary } from '../system/library.ts'
import { createCpuSensor, otherProgramsCpuPercent } from './cpu.ts'
import { createMacosLoadSensors } from './macos.ts'
import type { LoadSensors } from './sensors.ts'
import { createWindowsLoadSensors } from './windows.ts'

/** Creates this system's sensors. Those of Linux read null on a system that lacks its files. */
export function createLoadSensors(clock: Clock): LoadSensors {
  if (process.platform === 'win32') return createWindowsLoadSensors(loadLibrary, clock)
  if (process.platform === 'darwin') return createMacosLoadSensors(loadLibrary)
  return {
    processor: createCpuSensor(() => readCpuTicks(process.pid), otherProgramsCpuPercent),
    memory: () => otherProgramsMemoryPercent(readProcessTreeMemory(process.pid)),
    interfaces: readInterfaces,
    programs: listPrograms,
  }
}
