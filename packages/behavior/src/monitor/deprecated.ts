/** @deprecated Use {@link FileErrors}. */
/** @deprecated Use {@link FolderReadResult}. */
export type { FileErrors as FileDamage, FolderReadResult as FolderRead } from '../telemetry/folder.ts'
/** @deprecated Use {@link AnomalyEpisode}. */
export type { AnomalyEpisode as Episode } from './records.ts'
