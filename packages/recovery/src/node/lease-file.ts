import { readFileSync } from 'node:fs'
import { uptime } from 'node:os'
import { type Milliseconds, orUndefined } from '@askee/core'
import { openStateFile, type StateFile } from '@askee/data-directory'
import { z } from 'zod'
import { appointmentSchema } from '../control-records.ts'
import type { StateFileContext } from './backup-state.ts'

const leaseStateSchema = z.strictObject({
  /** The current standby appointment, or null if the standby was dismissed. */
  appointment: appointmentSchema.nullable(),
  /** The last lease renewal before the agent stopped. After a quick restart, the agent continues with that lease. */
  renewed: z
    .strictObject({ at: z.number(), boot: z.string().max(64), machine: z.string().max(64) })
    .nullable(),
  /** Whether the user ended the appointment while too few targets were reachable to record the dismissal. */
  isOver: z.boolean().default(false),
})
export type LeaseState = z.output<typeof leaseStateSchema>

/** The state file of the standby appointment and lease. */
export function openLeaseFile(base: StateFileContext): StateFile<LeaseState> {
  return openStateFile(base, 'standby', leaseStateSchema)
}

/** Returns the time since boot, including time spent suspended. Changes of the system clock do not affect it. */
export function timeSinceBoot(): Milliseconds {
  return uptime() * 1000
}

/** The ID of the current boot, or undefined if the system provides none. */
export function bootId(): string | undefined {
  return orUndefined(() => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim())
}
