// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link openReleaseClient}. */
export { openReleaseClient as openReleases } from './releases.ts'
/** @deprecated Use {@link ReleaseClient}. */
export type { ReleaseClient as Releases } from './releases.ts'
/** @deprecated Use {@link ReleaseClientInit}. */
export type { ReleaseClientInit as ReleasesInit } from './releases.ts'
