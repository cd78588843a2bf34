import { readFileSync } from 'node:fs'
import { uptime } from 'node:os'
import type { Milliseconds } from '@askee/core'
import { appointmentSchema } from '@askee/recovery'
import { z } from 'zod'
import type { AgentBase } from '../areas/base.ts'
import { type Remembered, rememberedFile } from '../remembered.ts'

const tenureSchema = z.strictObject({
  /** Null when the standby was dismissed. */
  appointment: appointmentSchema.nullable(),
  /** The last lease renewal before the agent stopped. A quick restart resumes from it. */
  renewed: z
    .strictObject({ at: z.number(), boot: z.string().max(64), machine: z.string().max(64) })
    .nullable(),
  /** The user ended the appointment while too few targets were reachable to record it. */
  isOver: z.boolean().default(false),
})
export type KeptTenure = z.output<typeof tenureSchema>

/** The state file of the standby appointment and lease. */
export function tenureFile(
  base: Pick<AgentBase, 'paths' | 'secrets' | 'random' | 'logger'>,
): Remembered<KeptTenure> {
  return rememberedFile(base, 'standby', tenureSchema)
}

/** Time since boot, which includes suspend and ignores changes of the clock. */
export function awake(): Milliseconds {
  return uptime() * 1000
}

/** The ID of the current boot, or undefined if the system provides none. */
export function bootName(): string | undefined {
  try {
    return readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
  } catch {
    return undefined
  }
}
