import type { Milliseconds } from '@askee/core'
import type { MachineActivitySignals } from '../signals.ts'

/** The signals that Windows and macOS provide through system calls. Null means unknown. */
export interface SystemSensors {
  /** Time since the last keyboard or mouse input. Cheap enough to call twenty times a second. */
  idleTime(): Milliseconds | null
  battery(): MachineActivitySignals['battery']
  temperature(): MachineActivitySignals['temperature']
  metered(): MachineActivitySignals['metered']
}
