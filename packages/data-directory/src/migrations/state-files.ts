import { isDeepStrictEqual } from 'node:util'
import { DAY } from '@askee/core/units'
import { z } from 'zod'
import type { NodeContext } from '../context.ts'
import type { StateFileName } from '../file-classes.ts'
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

/** Replaces a state file's value, if it has the given shape and `convert` changes it. */
function migrateStateFile<S extends z.ZodType>(
  context: MigrationContext,
  name: StateFileName,
  shape: S,
  convert: (stored: z.output<S>) => unknown,
): void {
  const file = openStateFile(context, name, z.unknown())
  const { success, data: stored } = shape.safeParse(file.read())
  if (!success) return
  const migrated = convert(stored)
  if (!isDeepStrictEqual(migrated, stored)) file.write(migrated)
}

/** Release 0.5.0 did not store what it had published, so that version counts as unseen until it expires. */
export function migrateLastingFragment(context: MigrationContext): void {
  migrateStateFile(context, 'lasting-fragment', z.looseObject({ at: z.number().nullable() }), (stored) => ({
    ...{ seenRules: null, unseenUntil: 0, withdrawnAt: 0, formerHolders: [], codeAddresses: null },
    ...stored,
    ...(stored.backup === undefined &&
      stored.at !== null && { unseenUntil: stored.at + LASTING_FRAGMENT_LIFETIME }),
  }))
}

/** Release 0.6.0 did not store which projects had confirmed a code's replacement. */
export function migrateReplacedCodes(context: MigrationContext): void {
  migrateStateFile(context, 'replaced-codes', z.array(z.looseObject({})), (stored) =>
    stored.map((replaced) => ({ revokedIn: [], ...replaced })),
  )
}

/** Before fragments were stored on disk, `on` allowed only those in memory. `coversDisk` marked an `on` that allows both. */
export function migrateExchangeSetting(context: MigrationContext): void {
  const shape = z.strictObject({ setting: z.string(), coversDisk: z.literal(true).optional() })
  migrateStateFile(context, 'fragments', shape, ({ setting, coversDisk }) => ({
    setting,
    forDisk: setting === 'on' && !coversDisk ? 'with-consent' : setting,
  }))
}

const membershipSchema = z.looseObject({
  policy: z.looseObject({}).nullable(),
  given: z.array(z.looseObject({ consent: z.string() })),
})

/** Releases before 0.2.0 stored neither a member's host name nor its policy's rules, and a history could lack `given`. */
export function migrateFleetMembership(context: MigrationContext): void {
  let given: string[] = []
  migrateStateFile(context, 'fleet', membershipSchema, (stored) => {
    given = stored.given.map(({ consent }) => consent)
    return { host: null, ...stored, policy: stored.policy && { rules: false, ...stored.policy } }
  })
  migrateStateFile(context, 'fleet-past', z.looseObject({}), (stored) => ({ given, ...stored }))
}

const hoursSchema = z.looseObject({ hours: z.array(z.object({ from: z.number(), to: z.number() })) })

/** Releases up to 0.7.0 stored an empty span for hours that begin at 24:00, and then reported the rules as damaged. */
export function migrateRules(context: MigrationContext): void {
  migrateStateFile(context, 'rules', hoursSchema, (stored) => {
    const hours = stored.hours.filter(({ from, to }) => from !== to)
    if (hours.length < stored.hours.length)
      context.secrets.damage.remove(({ file }) => file === 'remembered/rules.sealed')
    return { ...stored, hours }
  })
}
