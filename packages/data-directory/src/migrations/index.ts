/**
 * The migrations of a data directory's keys and state files. Those of its databases are in `@askee/store`, because tabs share them.
 * They use no feature's code, types or defaults, because those may change. Each recognizes its old shape and replaces one file
 * atomically, so it also converts a restored backup, and the next start continues an upgrade that was interrupted.
 */
import { AskeeError } from '@askee/core'
import { migrateAuditKeyChain } from './keys.ts'
import {
  type MigrationContext,
  migrateExchangeSetting,
  migrateFleetMembership,
  migrateLastingFragment,
  migratePartners,
  migrateReplacedCodes,
  migrateRules,
} from './state-files.ts'

export { upgradeFleetFolder } from './fleet-folder.ts'

/** Converts what earlier releases stored. Call it before creating any feature. Damaged files are left to their features. */
export async function upgradeDataDirectory(context: MigrationContext): Promise<void> {
  await migrateAuditKeyChain(context.secrets.keyStore)
  try {
    migratePartners(context)
    migrateLastingFragment(context)
    migrateReplacedCodes(context)
    migrateExchangeSetting(context)
    migrateFleetMembership(context)
    migrateRules(context)
  } catch (error) {
    // The start fails, because a feature would take the old shape for damage. This error claims that a change is in effect.
    throw error instanceof AskeeError && error.code === 'agent/not-written' ? error.cause : error
  }
}
