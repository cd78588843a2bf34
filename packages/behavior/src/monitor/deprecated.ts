// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link FileErrors}. */
export type { FileErrors as FileDamage } from '../telemetry/folder.ts'
/** @deprecated Use {@link FolderReadResult}. */
export type { FolderReadResult as FolderRead } from '../telemetry/folder.ts'
/** @deprecated Use {@link AnomalyEpisode}. */
export type { AnomalyEpisode as Episode } from './records.ts'
/** @deprecated Use {@link ScoreWeights}. */
export type { ScoreWeights as Weights } from './baseline.ts'
/** @deprecated Use {@link AnomalyEvidence}. */
export type { AnomalyEvidence as Evidence } from './records.ts'
/** @deprecated Use {@link RiskTier}. */
export type { RiskTier as Tier } from './records.ts'
/** @deprecated Use {@link isLearningBaseline}. */
export { isLearningBaseline as isLearning } from './profile.ts'
