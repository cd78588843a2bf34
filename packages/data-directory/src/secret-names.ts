/** Names of key store secrets that are created on demand and included in key backups. */

/** The name of the secret that decrypts this node's backups. The user keeps a copy on paper or in shares. */
export const RECOVERY_KEY_SECRET_NAME = 'recovery'
/** The name of the secret that links this node to its owner root. */
export const OWNER_ROOT_SECRET_NAME = 'owner-root'
/** The name of the secret that holds the personality's seed and creation time. */
export const PERSONALITY_SECRET_NAME = 'personality'
