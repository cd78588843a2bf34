// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link BackupHost}. */
export type { BackupHost as Keeper } from './backup-host.ts'
/** @deprecated Use {@link BackupHostErrorCode}. */
export type { BackupHostErrorCode as KeeperErrorCode } from './backup-host.ts'
/** @deprecated Use {@link HostedBackupUsage}. */
export type { HostedBackupUsage as Kept } from './backup-host.ts'
/** @deprecated Use {@link createBackupHost}. */
export { createBackupHost as createKeeper } from './backup-host.ts'
/** @deprecated Use {@link StandbyHeartbeat}. */
export type { StandbyHeartbeat as Presence } from './control-records.ts'
/** @deprecated Use {@link readHeartbeat}. */
export { readHeartbeat as findPresence } from './control-records.ts'
/** @deprecated Use {@link readLeaseRecord}. */
export { readLeaseRecord as findWord } from './control-records.ts'
/** @deprecated Use {@link writeStandbyDismissal}. */
export { writeStandbyDismissal as leaveDismissal } from './control-records.ts'
/** @deprecated Use {@link writeHeartbeat}. */
export { writeHeartbeat as leavePresence } from './control-records.ts'
/** @deprecated Use {@link writeLeaseRecord}. */
export { writeLeaseRecord as leaveWord } from './control-records.ts'
/** @deprecated Use {@link acquireLease}. */
export { acquireLease as becomeNode } from './election.ts'
/** @deprecated Use {@link awaitLeaseExpiry}. */
export { awaitLeaseExpiry as awaitSilence } from './election.ts'
/** @deprecated Use {@link openFolderTarget}. */
export { openFolderTarget as folderPlace } from './folder-target.ts'
/** @deprecated Use {@link BackupEntry}. */
export type { BackupEntry as Entry } from './generation.ts'
/** @deprecated Use {@link LeaseTerms}. */
export type { LeaseTerms as Terms } from './lease.ts'
/** @deprecated Use {@link renewedLeaseExpiry}. */
export { renewedLeaseExpiry as prolonged } from './lease.ts'
/** @deprecated Use {@link PeerTargetComponents}. */
export type { PeerTargetComponents as PeerPlaceComponents } from './peer-target.ts'
/** @deprecated Use {@link getTargetNodeId}. */
export { getTargetNodeId as nodeOfPlace } from './peer-target.ts'
/** @deprecated Use {@link openPeerTarget}. */
export { openPeerTarget as peerPlace } from './peer-target.ts'
/** @deprecated Use {@link FoundBackup}. */
export type { FoundBackup as Found } from './read.ts'
/** @deprecated Use {@link findNewestBackup}. */
export { findNewestBackup as findNewest } from './read.ts'
/** @deprecated Use {@link BackupTarget}. */
export type { BackupTarget as Place } from './target.ts'
/** @deprecated Use {@link BackupSourceFile}. */
export type { BackupSourceFile as Source } from './write.ts'
/** @deprecated Use {@link BackupStats}. */
export type { BackupStats as Written } from './write.ts'
/** @deprecated Use {@link assertNotSuperseded}. */
export { assertNotSuperseded as checkMachine } from './write.ts'
/** @deprecated Use {@link DataDirectoryIdentity}. */
export type { DataDirectoryIdentity as Machine } from './generation.ts'
/** @deprecated Use {@link findDamagedPieces}. */
export { findDamagedPieces as findDamage } from './read.ts'
/** @deprecated Use {@link BackupCipher}. */
export type { BackupCipher as BackupSealing } from './sealing.ts'
/** @deprecated Use {@link createBackupCipher}. */
export { createBackupCipher as backupSealing } from './sealing.ts'
/** @deprecated Use {@link readBackupEntry}. */
export { readBackupEntry as readEntry } from './read.ts'
/** @deprecated Use {@link FailoverAppointment}. */
export type { FailoverAppointment as Appointment } from './control-records.ts'
/** @deprecated Use {@link BackupGeneration}. */
export type { BackupGeneration as Generation } from './generation.ts'
