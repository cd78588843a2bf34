// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link PartnerStatus}. */
export type { PartnerStatus as PartnerStanding } from './markers/markers.ts'
