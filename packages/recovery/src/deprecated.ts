/** @deprecated Use {@link BackupTarget}. */

/** @deprecated Use {@link BackupHost}. */
/** @deprecated Use {@link BackupHostErrorCode}. */
/** @deprecated Use {@link HostedUsage}. */
export type {
  BackupHost as Keeper,
  BackupHostErrorCode as KeeperErrorCode,
  HostedUsage as Kept,
} from './backup-host.ts'
/** @deprecated Use {@link createBackupHost}. */
export { createBackupHost as createKeeper } from './backup-host.ts'
/** @deprecated Use {@link StandbyHeartbeat}. */
export type { StandbyHeartbeat as Presence } from './control-records.ts'
/** @deprecated Use {@link readLeaseRecord}. */
/** @deprecated Use {@link writeLeaseRecord}. */
/** @deprecated Use {@link writeDismissal}. */
/** @deprecated Use {@link writeHeartbeat}. */
/** @deprecated Use {@link readHeartbeat}. */
export {
  readHeartbeat as findPresence,
  readLeaseRecord as findWord,
  writeDismissal as leaveDismissal,
  writeHeartbeat as leavePresence,
  writeLeaseRecord as leaveWord,
} from './control-records.ts'
/** @deprecated Use {@link awaitLeaseExpiry}. */
/** @deprecated Use {@link acquireLease}. */
export { acquireLease as becomeNode, awaitLeaseExpiry as awaitSilence } from './election.ts'
/** @deprecated Use {@link folderTarget}. */
export { folderTarget as folderPlace } from './folder-target.ts'
/** @deprecated Use {@link BackupEntry}. */
export type { BackupEntry as Entry } from './generation.ts'
/** @deprecated Use {@link LeaseTerms}. */
export type { LeaseTerms as Terms } from './lease.ts'
/** @deprecated Use {@link renewedLeaseExpiry}. */
export { renewedLeaseExpiry as prolonged } from './lease.ts'
/** @deprecated Use {@link PeerTargetComponents}. */
export type { PeerTargetComponents as PeerPlaceComponents } from './peer-target.ts'
/** @deprecated Use {@link peerTarget}. */
/** @deprecated Use {@link nodeOfTarget}. */
export { nodeOfTarget as nodeOfPlace, peerTarget as peerPlace } from './peer-target.ts'
/** @deprecated Use {@link FoundBackup}. */
export type { FoundBackup as Found } from './read.ts'
/** @deprecated Use {@link findNewestBackup}. */
export { findNewestBackup as findNewest } from './read.ts'
export type { BackupTarget as Place } from './target.ts'
/** @deprecated Use {@link BackupSource}. */
/** @deprecated Use {@link BackupStats}. */
export type { BackupSource as Source, BackupStats as Written } from './write.ts'
/** @deprecated Use {@link assertNotSuperseded}. */
export { assertNotSuperseded as checkMachine } from './write.ts'
