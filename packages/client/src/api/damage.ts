import { z } from 'zod'
import { post } from '../route.ts'

/** A file that was damaged, missing or rolled back, and what the agent did about it. */
export const damageSchema = z.object({
  /** The path within the data directory. */
  file: z.string(),
  /** What the file holds, in English. */
  content: z.string(),
  /** `restored` lost nothing. `work-stopped` lasts until a repair, which turns it into `paused`. */
  outcome: z.enum([
    'restored',
    'rebuilt',
    'changes-lost',
    'turned-off',
    'work-stopped',
    'paused',
    'consents-suspended',
    'admission-closed',
    'log-restarted',
  ]),
  /** The tables that lost rows, or `all`. */
  lost: z.array(z.string()),
  at: z.number(),
})
export type DamageView = z.output<typeof damageSchema>

export const damageRoutes = {
  repair: post('/v1/repair', {
    summary: 'Restarts the agent, which checks and repairs its data directory',
  }),
  acknowledgeDamage: post('/v1/damage/acknowledge', {
    summary: 'Clears the notices of damaged files, except those that need a repair',
  }),
}
