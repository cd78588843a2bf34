/**
 * The schema and the migrations of every database of a data directory. `openDatabase` applies them, and an agent opens all its
 * databases before it starts a feature. They use no feature's code, types or defaults, because those may change.
 */

export { AUDIT_MIGRATIONS } from './audit.ts'
export { CONSENT_MIGRATIONS } from './consents.ts'
export { JOURNAL_MIGRATIONS } from './journal.ts'
export { migrateExitCodes } from './journal-exit-codes.ts'
export { LEDGER_MIGRATIONS } from './ledger.ts'
export { migrateDatabase } from './migrate.ts'
export { PERSONALITY_MIGRATIONS } from './personality.ts'
export { TRUST_MIGRATIONS } from './trust.ts'
export { VAULT_MIGRATIONS } from './vault.ts'
export { WITNESS_MIGRATIONS } from './witness.ts'
