/** Backup, restore and failover of a whole node. */
export {
  type AcceptRestoredDataInit,
  type AcceptRestoredDataResult,
  acceptRestoredData,
  type DatabaseMismatch,
} from './accept-restored.ts'
export { storeAuditLogName } from './audit-log-names.ts'
export { type BackupHostingService, openBackupHosting } from './backup-hosting.ts'
export { waitingForLeaseError } from './backup-state.ts'
export { backUpSecrets, type KeyRestoreInit, restoreKeyBackup } from './key-backup.ts'
export { type LeaderLease, openLeaderLease } from './leader-lease.ts'
export { repairData } from './repair.ts'
export { type RestoredNode, type RestoreNodeInit, restoreNode } from './restore.ts'
export { type BackupService, openBackupService } from './service.ts'
export { type RunAsStandbyInit, runAsStandby } from './standby.ts'
export { startWithRepair } from './start-with-repair.ts'
