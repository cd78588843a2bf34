// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link CpuTicks}. */
export type { CpuTicks as Ticks } from './linux/load.ts'
/** @deprecated Use {@link readCpuTicks}. */
export { readCpuTicks as ticksOf } from './linux/load.ts'
/** @deprecated Use {@link readHardware}. */
export { readHardware as hardware } from './hardware.ts'
/** @deprecated Use {@link readMemoryPressure}. */
export { readMemoryPressure as memoryPressure } from './linux/pressure.ts'
/** @deprecated Use {@link HardwareDescription}. */
export type { HardwareDescription as Hardware } from './hardware.ts'
/** @deprecated Use {@link MachineActivitySignals}. */
export type { MachineActivitySignals as Signals } from './signals.ts'
/** @deprecated Use {@link signalsWithoutUser}. */
export { signalsWithoutUser as unattendedSignals } from './signals.ts'
/** @deprecated Use {@link ActivitySignalSamplerComponents}. */
export type { ActivitySignalSamplerComponents as SignalWatchComponents } from './watch.ts'
/** @deprecated Use {@link ActivitySignalSampler}. */
export type { ActivitySignalSampler as SignalWatch } from './watch.ts'
/** @deprecated Use {@link createActivitySignalSampler}. */
export { createActivitySignalSampler as createSignalWatch } from './watch.ts'
