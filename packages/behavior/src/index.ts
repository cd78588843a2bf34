/**
 * Detects impostors by secret markers in the messages between two partners. Anomaly detection for partners
 * and web site telemetry has its own entry point, `@askee/behavior/monitor`, which loads no key code.
 */

export * from './deprecated.ts'
export {
  createMarkers,
  type Markers,
  type MarkersComponents,
  type MarkersCounts,
  type MarkersPolicy,
  type PartnerStatus,
  partnersSchema,
} from './markers/markers.ts'
export type { Tier } from './monitor/records.ts'
