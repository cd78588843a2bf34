import { isDeepStrictEqual } from 'node:util'
import { DAY } from '@askee/core/units'
import { z } from 'zod'
import type { NodeContext } from '../context.ts'
import { openStateFile } from '../state-file.ts'

export type MigrationContext = Pick<NodeContext, 'paths' | 'secrets' | 'random' | 'logger'>

const PARTNER_SEED_BYTES = 32
const LASTING_FRAGMENT_LIFETIME = 35 * DAY

const partnersWithoutSeedSchema = z.looseObject({
  seed: z.undefined().optional(),
  partners: z.array(
    z.looseObject({
      since: z.number().nullable(),
      alarm: z.object({ at: z.number(), cause: z.string() }).nullable(),
    }),
  ),
})

/**
 * Releases up to 0.6.0 stored no seed for restore proofs. They took a restore for a copy, and left an alarm open after they had
 * accepted its suspect, so such alarms are closed.
 */
export function migratePartners(context: MigrationContext): void {
  const file = openStateFile(context, 'partners', z.unknown())
  const { data: stored } = partnersWithoutSeedSchema.safeParse(file.read())
  if (stored === undefined) return
  for (const partner of stored.partners) {
    const { peer, alarm, since } = partner
    if (alarm === null || (alarm.cause !== 'copy' && since !== null && since <= alarm.at)) continue
    context.logger.warn({ peer, ...alarm }, 'an alarm of an earlier version was closed')
    partner.alarm = null
  }
  file.write({ ...stored, seed: context.random.bytes(PARTNER_SEED_BYTES) })
}

const publicationSchema = z.looseObject({ at: z.number().nullable() })

/** Release 0.5.0 did not store what it had published, so that version counts as unseen until it expires. */
export function migrateLastingFragment(context: MigrationContext): void {
  const file = openStateFile(context, 'lasting-fragment', z.unknown())
  const { data: stored } = publicationSchema.safeParse(file.read())
  if (stored === undefined) return
  const migrated = { seenRules: null, unseenUntil: 0, withdrawnAt: 0, ...stored }
  if (stored.backup === undefined && stored.at !== null)
    migrated.unseenUntil = stored.at + LASTING_FRAGMENT_LIFETIME
  if (!isDeepStrictEqual(migrated, stored)) file.write(migrated)
}
