/** The signals that the user's rules test. This entry point also loads in a browser. */
import type { Timestamp } from '@askee/core'
import { z } from 'zod'

const measure = z.number().nullable()

/** One reading of this machine's activity, excluding our own work. Null means unknown. */
export const activitySignalsSchema = z.object({
  at: z.number(),
  /** Time of the last keyboard, mouse or remote desktop input; `nobody` if no user is logged in at a screen. */
  input: z.union([z.number(), z.literal('nobody')]).nullable(),
  /** Percentage of all CPUs that other programs used since the last reading. */
  processor: measure,
  /** Mbit/s sent and received by other programs since the last reading, excluding loopback. */
  network: measure,
  /** Percentage of the memory that other programs use. */
  memory: measure,
  /** Remaining charge in percent; `mains` while plugged in or without a battery. */
  battery: z.union([z.number(), z.literal('mains')]).nullable(),
  /** Temperature of the hottest CPU, in degrees Celsius. */
  temperature: measure,
  metered: z.boolean().nullable(),
  /** Which of the programs that the caller asked about are running. */
  programs: z.array(z.string()).readonly().nullable(),
})
export type MachineActivitySignals = Readonly<z.output<typeof activitySignalsSchema>>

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
