/**
 * The key store name of the recovery key, which decrypts this node's backups. The user keeps a copy on paper or in
 * shares.
 */
export const RECOVERY_KEY = 'recovery'
