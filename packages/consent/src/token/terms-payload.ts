import { z } from 'zod'
import {
  buildPermissions,
  CONSENT_LIMIT_DEFINITIONS,
  type ConsentTerms,
  dataCategoriesSchema,
  flattenLimits,
  LIMIT_NAMES,
  type LimitName,
  MAX_PURPOSES,
  MONITORING_FLAG_NAMES,
  MONITORING_FLAGS,
  type MonitoringFlagName,
  mapLimits,
  mapMonitoringFlags,
  purposeSchema,
  taskKindsSchema,
} from '../terms.ts'

/** A section of a token or manifest payload that contains limits. */
type Part = (typeof CONSENT_LIMIT_DEFINITIONS)[LimitName]['part']
type Claims<P extends Part, T> = {
  [Name in LimitName as (typeof CONSENT_LIMIT_DEFINITIONS)[Name]['part'] extends P
    ? (typeof CONSENT_LIMIT_DEFINITIONS)[Name]['claim']
    : never]: T
}
type Flags<T> = { [Name in MonitoringFlagName as (typeof MONITORING_FLAGS)[Name]['claim']]: T }

function claims<P extends Part, T>(part: P, make: (name: LimitName) => T): Claims<P, T> {
  const names = LIMIT_NAMES.filter((name) => CONSENT_LIMIT_DEFINITIONS[name].part === part)
  const entries = names.map((name) => [CONSENT_LIMIT_DEFINITIONS[name].claim, make(name)])
  return Object.fromEntries(entries) as Claims<P, T>
}

function flags<T>(make: (name: MonitoringFlagName) => T): Flags<T> {
  const entries = MONITORING_FLAG_NAMES.map((name) => [MONITORING_FLAGS[name].claim, make(name)])
  return Object.fromEntries(entries) as Flags<T>
}

const isDistinct = (items: readonly string[]): boolean => new Set(items).size === items.length

export const permissionsShape = {
  resources: z.strictObject(claims('resources', (name) => CONSENT_LIMIT_DEFINITIONS[name].schema)),
  tasks: z.strictObject({
    kinds: taskKindsSchema.min(1).refine(isDistinct, 'a kind twice'),
    ...claims('tasks', (name) => CONSENT_LIMIT_DEFINITIONS[name].schema),
  }),
  monitoring: z.strictObject(flags(() => z.boolean())),
  purpose: z.array(purposeSchema).min(1).max(MAX_PURPOSES).refine(isDistinct, 'a purpose twice'),
  data: dataCategoriesSchema.refine(isDistinct, 'a category twice'),
}

const permissionsSchema = z.strictObject(permissionsShape)
type PermissionsPayload = z.output<typeof permissionsSchema>

type Agreed = Pick<ConsentTerms, 'permissions' | 'purposes' | 'data'>

/** Encodes permissions, purposes and data categories as the fields of a token or manifest payload. */
export function encodePermissions({ permissions, purposes, data }: Agreed): PermissionsPayload {
  const limits = flattenLimits(permissions)
  return {
    resources: claims('resources', (name) => limits[name]),
    tasks: { kinds: [...permissions.tasks.kinds], ...claims('tasks', (name) => limits[name]) },
    monitoring: flags((name) => permissions.monitoring[name]),
    purpose: [...purposes],
    data: [...data],
  }
}

/** Decodes permissions, purposes and data categories from the fields of a token or manifest payload. */
export function decodePermissions(payload: PermissionsPayload): Agreed {
  const { resources, tasks, monitoring, purpose, data } = payload
  const values = { ...resources, ...tasks }
  const limits = mapLimits((name) => values[CONSENT_LIMIT_DEFINITIONS[name].claim])
  const flagged = mapMonitoringFlags((name) => monitoring[MONITORING_FLAGS[name].claim])
  return { permissions: buildPermissions(limits, tasks.kinds, flagged), purposes: purpose, data }
}
