// The entry point `@askee/consent/terms`, with the aliases of its renamed exports.
export * from '../src/terms.ts'
export {
  /** @deprecated */ buildPermissions as permissionsWith,
  /** @deprecated */ CONSENT_LIMIT_DEFINITIONS as LIMITS,
  /** @deprecated */ type ConsentLimitValues as Limits,
  /** @deprecated */ dataCategoriesSchema as dataSchema,
  /** @deprecated */ flattenLimits as limitsOf,
  /** @deprecated */ MAX_CONSENT_LIFETIME_MS as MAX_LIFETIME_MS,
  /** @deprecated */ MONITORING_FLAG_NAMES as MONITORING_NAMES,
  /** @deprecated */ MONITORING_FLAGS as MONITORING,
  /** @deprecated */ type MonitoringFlagName as MonitoringName,
  /** @deprecated */ mapLimits as eachLimit,
  /** @deprecated */ mapMonitoringFlags as eachMonitoring,
  /** @deprecated */ taskKindsSchema as kindsSchema,
} from '../src/terms.ts'
