// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link openReleaseClient}. */
export { openReleaseClient as openReleases } from './releases.ts'
