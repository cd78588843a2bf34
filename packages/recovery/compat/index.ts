export {
  /** @deprecated */ type BackupHost as Keeper,
  /** @deprecated */ type BackupHostErrorCode as KeeperErrorCode,
  /** @deprecated */ createBackupHost as createKeeper,
  /** @deprecated */ type HostedBackupUsage as Kept,
} from '../src/backup-host.ts'
export {
  /** @deprecated */ type FailoverAppointment as Appointment,
  /** @deprecated */ readHeartbeat as findPresence,
  /** @deprecated */ readLeaseRecord as findWord,
  /** @deprecated */ type StandbyHeartbeat as Presence,
  /** @deprecated */ writeHeartbeat as leavePresence,
  /** @deprecated */ writeLeaseRecord as leaveWord,
  /** @deprecated */ writeStandbyDismissal as leaveDismissal,
} from '../src/control-records.ts'
export {
  /** @deprecated */ acquireLease as becomeNode,
  /** @deprecated */ awaitLeaseExpiry as awaitSilence,
} from '../src/election.ts'
export { /** @deprecated */ openFolderTarget as folderPlace } from '../src/folder-target.ts'
export type {
  /** @deprecated */ BackupEntry as Entry,
  /** @deprecated */ BackupGeneration as Generation,
  /** @deprecated */ DataDirectoryIdentity as Machine,
} from '../src/generation.ts'
export {
  /** @deprecated */ type LeaseTerms as Terms,
  /** @deprecated */ renewedLeaseExpiry as prolonged,
} from '../src/lease.ts'
export {
  /** @deprecated */ getTargetNodeId as nodeOfPlace,
  /** @deprecated */ openPeerTarget as peerPlace,
  /** @deprecated */ type PeerTargetComponents as PeerPlaceComponents,
} from '../src/peer-target.ts'
export {
  /** @deprecated */ type FoundBackup as Found,
  /** @deprecated */ findDamagedPieces as findDamage,
  /** @deprecated */ findNewestBackup as findNewest,
  /** @deprecated */ readBackupEntry as readEntry,
} from '../src/read.ts'
export {
  /** @deprecated */ type BackupCipher as BackupSealing,
  /** @deprecated */ createBackupCipher as backupSealing,
} from '../src/sealing.ts'
export type { /** @deprecated */ BackupTarget as Place } from '../src/target.ts'
export {
  /** @deprecated */ assertNotSuperseded as checkMachine,
  /** @deprecated */ type BackupSourceFile as Source,
  /** @deprecated */ type BackupStats as Written,
} from '../src/write.ts'
