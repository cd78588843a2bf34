/** Named secrets on disk, wrapped by the device key, and their passphrase-protected backup. */
export { backUpKeys, changeBackupPassphrase, restoreKeys } from './backup.ts'
export * from './key-store.ts'
