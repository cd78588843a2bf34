export {
  /** @deprecated */ createMarkerService as createMarkers,
  /** @deprecated */ type MarkerCounters as MarkersCounts,
  /** @deprecated */ type MarkerEnforcementPolicy as MarkersPolicy,
  /** @deprecated */ type MarkerService as Markers,
  /** @deprecated */ type MarkerServiceComponents as MarkersComponents,
  /** @deprecated */ type PartnerStatus as PartnerStanding,
  /** @deprecated */ storedPartnerListSchema as partnersSchema,
} from '../src/markers/markers.ts'
export type { /** @deprecated */ RiskTier as Tier } from '../src/monitor/records.ts'
