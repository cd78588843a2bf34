/**
 * Floor 7: backups of an agent, and the way back. `writeGeneration` cuts what it is given into pieces, seals them with the recovery key and
 * puts them into a `Place`, which can read none of it. `findNewest` and `readEntry` bring them back from any of several places.
 * `becomeNode` has one of several machines be the node.
 */
export {
  awaitSilence,
  becomeNode,
  findAppointment,
} from './contest.ts'
export { folderPlace } from './folder-place.ts'
export type { Entry, Generation, Machine } from './generation.ts'
export { createKeeper, type Keeper, type KeeperErrorCode, type Kept } from './keeper.ts'
export { isMajority, prolonged, type Terms } from './lease.ts'
export { locateBackupFolder } from './locate.ts'
export { nodeOfPlace, type PeerPlaceComponents, peerPlace } from './peer-place.ts'
export type { Place } from './place.ts'
export { type Found, findDamage, findNewest, readEntry } from './read.ts'
export { type BackupSealing, backupSealing } from './sealing.ts'
export {
  type Appointment,
  appointmentSchema,
  findPresence,
  findWord,
  leaveDismissal,
  leavePresence,
  leaveWord,
  type Presence,
} from './words.ts'
export { checkMachine, type Source, type Written, writeGeneration } from './write.ts'
