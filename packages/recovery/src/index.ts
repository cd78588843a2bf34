/**
 * Encrypted backups of an agent, restore, and failover. `writeGeneration` splits data into pieces, encrypts them
 * with the recovery key and stores them on a `BackupTarget`. `findNewestBackup` and `readBackupEntry` restore from any of
 * several targets. `acquireLease` makes one of several machines the primary.
 */

export {
  type BackupHost,
  type BackupHostErrorCode,
  createBackupHost,
  type HostedBackupUsage,
} from './backup-host.ts'
export {
  appointmentSchema,
  type FailoverAppointment,
  readHeartbeat,
  readLeaseRecord,
  type StandbyHeartbeat,
  writeHeartbeat,
  writeLeaseRecord,
  writeStandbyDismissal,
} from './control-records.ts'
export { acquireLease, awaitLeaseExpiry, findAppointment } from './election.ts'
export { openFolderTarget } from './folder-target.ts'
export type { BackupEntry, BackupGeneration, DataDirectoryIdentity } from './generation.ts'
export { isMajority, type LeaseTerms, renewedLeaseExpiry } from './lease.ts'
export { locateBackupFolder } from './locate.ts'
export { getTargetNodeId, openPeerTarget, type PeerTargetComponents } from './peer-target.ts'
export { type FoundBackup, findDamagedPieces, findNewestBackup, readBackupEntry } from './read.ts'
export { type BackupCipher, createBackupCipher } from './sealing.ts'
export type { BackupTarget } from './target.ts'
export { assertNotSuperseded, type BackupSourceFile, type BackupStats, writeGeneration } from './write.ts'
