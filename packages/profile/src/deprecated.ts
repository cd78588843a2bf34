export {
  /** @deprecated */ type HardwareDescription as Hardware,
  /** @deprecated */ readHardware as hardware,
} from './hardware.ts'
export {
  /** @deprecated */ readCpuTicks as ticksOf,
} from './linux/load.ts'
export { /** @deprecated */ readMemoryPressure as memoryPressure } from './linux/pressure.ts'
export type {
  /** @deprecated */ CpuTicks as Ticks,
} from './load/cpu.ts'
export {
  /** @deprecated */ type MachineActivitySignals as Signals,
  /** @deprecated */ signalsWithoutUser as unattendedSignals,
} from './signals.ts'
export {
  /** @deprecated */ type ActivitySignalSampler as SignalWatch,
  /** @deprecated */ type ActivitySignalSamplerComponents as SignalWatchComponents,
  /** @deprecated */ createActivitySignalSampler as createSignalWatch,
} from './watch.ts'
