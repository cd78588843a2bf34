/**
 * Detects impostors by secret markers in the messages between two partners.
 *
 * Anomaly detection has its own entry point, `@askee/behavior/monitor`, which loads no cryptographic key handling. It works on
 * the events of partners and on the telemetry of web sites.
 */

export * from './markers/markers.ts'
export type { RiskTier } from './monitor/records.ts'
