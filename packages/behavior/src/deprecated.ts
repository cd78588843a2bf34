// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
/** @deprecated Use {@link PartnerStatus}. */
export type { PartnerStatus as PartnerStanding } from './markers/markers.ts'
/** @deprecated Use {@link MarkerCounters}. */
export type { MarkerCounters as MarkersCounts } from './markers/markers.ts'
/** @deprecated Use {@link RiskTier}. */
export type { RiskTier as Tier } from './monitor/records.ts'
/** @deprecated Use {@link storedPartnerListSchema}. */
export { storedPartnerListSchema as partnersSchema } from './markers/markers.ts'
/** @deprecated Use {@link MarkerServiceComponents}. */
export type { MarkerServiceComponents as MarkersComponents } from './markers/markers.ts'
/** @deprecated Use {@link MarkerEnforcementPolicy}. */
export type { MarkerEnforcementPolicy as MarkersPolicy } from './markers/markers.ts'
/** @deprecated Use {@link MarkerService}. */
export type { MarkerService as Markers } from './markers/markers.ts'
/** @deprecated Use {@link createMarkerService}. */
export { createMarkerService as createMarkers } from './markers/markers.ts'
