/** This machine's hardware, and signals about the activity of its user and of other programs. */

export { type HardwareDescription, readHardware, readHardwareSummary } from './hardware.ts'
export { readCpuTicks } from './linux/load.ts'
export { readCgroupFileCache, readMemoryPressure } from './linux/pressure.ts'
export { releaseIdleMemory } from './linux/release-memory.ts'
export { hasSystemTray } from './linux/tray.ts'
export type { CpuTicks } from './load/cpu.ts'
export { createOwnTrafficCounter } from './own-traffic.ts'
export { compareSensors, readBesideReference } from './reference.ts'
export { type MachineActivitySignals, signalsWithoutUser, unknownSignals } from './signals.ts'
export { createSleepInhibitor, type SleepInhibitor } from './sleep/inhibitor.ts'
export { refreshTimeZone } from './time-zone.ts'
export * from './watch.ts'
