/** Floor 1: what this machine is, and what else it does: hardware, and signals of the person and of other programs. */
export { type Hardware, hardware } from './hardware.ts'
export { type Ticks, ticksOf } from './linux/load.ts'
export { memoryPressure } from './linux/pressure.ts'
export { type Signals, unattendedSignals, unknownSignals } from './signals.ts'
export { refreshTimeZone } from './time-zone.ts'
export { createSignalWatch, type SignalWatch, type SignalWatchComponents } from './watch.ts'
