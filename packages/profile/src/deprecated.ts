// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link CpuTicks}. */
export type { CpuTicks as Ticks } from './linux/load.ts'
/** @deprecated Use {@link readCpuTicks}. */
export { readCpuTicks as ticksOf } from './linux/load.ts'
/** @deprecated Use {@link readHardware}. */
export { readHardware as hardware } from './hardware.ts'
/** @deprecated Use {@link readMemoryPressure}. */
export { readMemoryPressure as memoryPressure } from './linux/pressure.ts'
