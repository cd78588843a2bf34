import type { Timestamp } from '@askee/core'

/** One reading of this machine's activity, excluding our own work. Null means unknown. */
export interface MachineActivitySignals {
  readonly at: Timestamp
  /** Time of the last keyboard, mouse or remote desktop input; `nobody` if no user is logged in at a screen. */
  readonly input: Timestamp | 'nobody' | null
  /** Percentage of all CPUs that other programs used since the last reading. */
  readonly processor: number | null
  /** Mbit/s sent and received by other programs since the last reading, excluding loopback. */
  readonly network: number | null
  /** Percentage of the memory that other programs use. */
  readonly memory: number | null
  /** Remaining charge in percent; `mains` while plugged in or without a battery. */
  readonly battery: number | 'mains' | null
  /** Temperature of the hottest CPU, in degrees Celsius. */
  readonly temperature: number | null
  readonly metered: boolean | null
  /** Which of the programs that the caller asked about are running. */
  readonly programs: readonly string[] | null
}

/** A reading in which every signal is unknown. */
export function unknownSignals(at: Timestamp): MachineActivitySignals {
  return {
    at,
    input: null,
    processor: null,
    network: null,
    memory: null,
    battery: null,
    temperature: null,
    metered: null,
    programs: null,
  }
}

/** Returns a reading that says that no user is logged in and leaves all other signals unknown, for tests and simulations. */
export function signalsWithoutUser(at: Timestamp): MachineActivitySignals {
  return { ...unknownSignals(at), input: 'nobody' }
}
