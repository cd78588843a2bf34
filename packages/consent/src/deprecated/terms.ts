// biome-ignore-all assist/source/organizeImports: each alias keeps its comment
// The entry point `@askee/consent/terms`, with the aliases of its renamed exports.
export * from '../terms.ts'
/** @deprecated Use {@link MONITORING_FLAGS}. */
export { MONITORING_FLAGS as MONITORING } from '../terms.ts'
/** @deprecated Use {@link dataCategoriesSchema}. */
export { dataCategoriesSchema as dataSchema } from '../terms.ts'
/** @deprecated Use {@link mapLimits}. */
export { mapLimits as eachLimit } from '../terms.ts'
/** @deprecated Use {@link mapMonitoringFlags}. */
export { mapMonitoringFlags as eachMonitoring } from '../terms.ts'
/** @deprecated Use {@link flattenLimits}. */
export { flattenLimits as limitsOf } from '../terms.ts'
/** @deprecated Use {@link buildPermissions}. */
export { buildPermissions as permissionsWith } from '../terms.ts'
/** @deprecated Use {@link MONITORING_FLAG_NAMES}. */
export { MONITORING_FLAG_NAMES as MONITORING_NAMES } from '../terms.ts'
/** @deprecated Use {@link MonitoringFlagName}. */
export type { MonitoringFlagName as MonitoringName } from '../terms.ts'
/** @deprecated Use {@link CONSENT_LIMIT_DEFINITIONS}. */
export { CONSENT_LIMIT_DEFINITIONS as LIMITS } from '../terms.ts'
/** @deprecated Use {@link ConsentLimitValues}. */
export type { ConsentLimitValues as Limits } from '../terms.ts'
/** @deprecated Use {@link MAX_CONSENT_LIFETIME_MS}. */
export { MAX_CONSENT_LIFETIME_MS as MAX_LIFETIME_MS } from '../terms.ts'
/** @deprecated Use {@link taskKindsSchema}. */
export { taskKindsSchema as kindsSchema } from '../terms.ts'
