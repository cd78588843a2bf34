// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link withPauseAtFuel}. */
export { withPauseAtFuel as pausingAt } from './module/pause.ts'
/** @deprecated Use {@link withMergedDataSegments}. */
export { withMergedDataSegments as withJoinedData } from './module/join-data.ts'
