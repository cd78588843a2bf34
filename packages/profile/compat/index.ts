export {
  /** @deprecated */ type HardwareDescription as Hardware,
  /** @deprecated */ readHardware as hardware,
} from '../src/hardware.ts'
export {
  /** @deprecated */ readCpuTicks as ticksOf,
} from '../src/linux/load.ts'
export { /** @deprecated */ readMemoryPressure as memoryPressure } from '../src/linux/pressure.ts'
export type {
  /** @deprecated */ CpuTicks as Ticks,
} from '../src/load/cpu.ts'
export {
  /** @deprecated */ type MachineActivitySignals as Signals,
  /** @deprecated */ signalsWithoutUser as unattendedSignals,
} from '../src/signals.ts'
export {
  /** @deprecated */ type ActivitySignalSampler as SignalWatch,
  /** @deprecated */ type ActivitySignalSamplerComponents as SignalWatchComponents,
  /** @deprecated */ createActivitySignalSampler as createSignalWatch,
} from '../src/watch.ts'
