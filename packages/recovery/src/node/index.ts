/** Backup, restore and failover of a whole node. */
export * from './accept-restored.ts'
export { type BackupHostingService, openBackupHosting } from './backup-hosting.ts'
export { waitingForLeaseError } from './backup-state.ts'
export { backUpSecrets, type KeyRestoreInit, restoreKeyBackup } from './key-backup.ts'
export { type LeaderLease, openLeaderLease } from './leader-lease.ts'
export { type RestoredNode, type RestoreNodeInit, restoreNode } from './restore.ts'
export { type BackupService, openBackupService } from './service.ts'
export { type RunAsStandbyInit, runAsStandby } from './standby.ts'
