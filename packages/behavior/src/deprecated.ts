// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link PartnerStatus}. */
export type { PartnerStatus as PartnerStanding } from './markers/markers.ts'
/** @deprecated Use {@link MarkerCounters}. */
export type { MarkerCounters as MarkersCounts } from './markers/markers.ts'
/** @deprecated Use {@link RiskTier}. */
export type { RiskTier as Tier } from './monitor/records.ts'
