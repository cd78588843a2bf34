/** Key store names of the secrets that a feature creates and backups include. */

/** Decrypts this node's backups. The user keeps a copy on paper or in shares. */
export const RECOVERY_KEY = 'recovery'
/** The node's binding to an owner root. */
export const OWNER_ROOT = 'owner-root'
/** The genesis record of the node's personality. */
export const PERSONALITY = 'personality'
