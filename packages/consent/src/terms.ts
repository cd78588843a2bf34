import type { Milliseconds } from '@askee/core'
import { z } from 'zod'

/**
 * This file is the single definition of a consent's terms, and also loads in a browser. Signed documents, the control API, the
 * command line and the dashboard derive from it.
 * A new limit needs a row in `CONSENT_LIMIT_DEFINITIONS` and a line in the consent text.
 */

export const TASK_KINDS = ['ml-training', 'data-processing', 'scientific-compute'] as const
export type TaskKind = (typeof TASK_KINDS)[number]

/**
 * Categories of data that the work processes or that leave the machine.
 * - `task`: non-personal programs, inputs and results.
 * - `machine`: the node's capabilities: engine, slots, memory.
 * - `personal`: personal data, including behavior. Such a consent needs recent evidence that it is not revoked.
 */
export const DATA_CATEGORIES = ['task', 'machine', 'personal'] as const
export type DataCategory = (typeof DATA_CATEGORIES)[number]

/** Longest lifetime of one grant. */
export const MAX_CONSENT_LIFETIME_MS = 366 * 24 * 3600_000
/** Maximum renewals of one grant. It is bounded because a revocation certificate lists every token of the chain. */
export const MAX_RENEWALS = 31
export const MAX_PURPOSES = 4
export const MAX_PURPOSE_LENGTH = 500

interface Limit {
  /** The section of a token or manifest that contains the limit. */
  readonly part: 'resources' | 'tasks'
  readonly claim: string
  readonly schema: z.ZodNumber
  /** Whether the limit is a maximum (`most`) or a minimum (`least`). */
  readonly bound: 'most' | 'least'
  /** The limit's default in `askee consent grant` and `askee consent offer`. Invitations use {@link INVITATION_LIMITS}. */
  readonly usual: number
  readonly unit: string
  readonly what: string
  /** Name of the limit's command-line option, or null if it has none. */
  readonly option: string | null
}

/** The numeric limits of a consent, in the order in which signed documents list them. */
export const CONSENT_LIMIT_DEFINITIONS = {
  /** The CPU limit of each task, in percent of one CPU. */
  cpuPercentMax: {
    part: 'resources',
    claim: 'cpu_percent_max',
    schema: z.number().min(1).max(100),
    bound: 'most',
    usual: 25,
    unit: '%',
    what: 'processor',
    option: 'cpu-percent',
  },
  ramMbMax: {
    part: 'resources',
    claim: 'ram_mb_max',
    schema: z.number().int().min(1).max(1_048_576),
    bound: 'most',
    usual: 256,
    unit: 'MiB',
    what: 'memory of a task',
    option: 'ram-mb',
  },
  storageGbMax: {
    part: 'resources',
    claim: 'storage_gb_max',
    schema: z.number().min(0).max(1_048_576),
    bound: 'most',
    usual: 1,
    unit: 'GB',
    what: 'storage',
    option: 'storage-gb',
  },
  bandwidthMbpsMax: {
    part: 'resources',
    claim: 'bandwidth_mbps_max',
    schema: z.number().min(0).max(1_000_000),
    bound: 'most',
    usual: 10,
    unit: 'Mbit/s',
    what: 'network',
    option: 'bandwidth-mbps',
  },
  /** The minimum reputation, from 0 to 1, that the requester must have. */
  minReputation: {
    part: 'tasks',
    claim: 'min_reputation',
    schema: z.number().min(0).max(1),
    bound: 'least',
    usual: 0,
    unit: 'of 1',
    what: 'reputation of the requester',
    option: null,
  },
  maxDurationHours: {
    part: 'tasks',
    claim: 'max_duration_hours',
    schema: z.number().positive().max(48),
    bound: 'most',
    usual: 1,
    unit: 'h',
    what: 'processor time of a task',
    option: 'task-hours',
  },
} as const satisfies Record<string, Limit>

export type LimitName = keyof typeof CONSENT_LIMIT_DEFINITIONS
/** A value for each numeric limit of a consent. */
export type ConsentLimitValues = { readonly [Name in LimitName]: number }
export const LIMIT_NAMES = Object.keys(CONSENT_LIMIT_DEFINITIONS) as readonly LimitName[]

/**
 * The limits that a new invitation asks for by default. They are high enough for real programs. They are only upper bounds,
 * so they do not reserve any of the volunteer's resources. Tasks get whole CPUs, and the volunteer's rules say how many.
 */
export const INVITATION_LIMITS: ConsentLimitValues = {
  ...mapLimits((name) => CONSENT_LIMIT_DEFINITIONS[name].usual),
  cpuPercentMax: 100,
  ramMbMax: 2048,
  storageGbMax: 10,
  maxDurationHours: 8,
}
/** The default bandwidth of an invitation for the researcher's own machines or a site, which share no household's line. */
export const OWN_BANDWIDTH_MBPS = 1000
/** How long a consent to a new invitation lasts by default. */
export const INVITATION_LIFETIME_MS: Milliseconds = 90 * 24 * 3600_000
/** How long a consent to a file of `askee consent offer` lasts by default, and how long the file can be accepted. */
export const OFFER_LIFETIME_MS: Milliseconds = 24 * 3600_000
export const OFFER_VALIDITY_MS: Milliseconds = 7 * 24 * 3600_000

/** The duration and renewals of a trial. */
export const TRIAL_TERMS = { lifetime: 600_000, maxRenewals: 0 } as const

type Period = Pick<ConsentTerms, 'lifetime' | 'maxRenewals'>

/** Whether `terms` shorten the requested ones to a trial. */
export function isTrial(terms: Period, asked: Period): boolean {
  const { lifetime, maxRenewals } = TRIAL_TERMS
  return terms.lifetime === lifetime && terms.maxRenewals === maxRenewals && asked.lifetime > lifetime
}

/**
 * The monitoring flags of a consent. A flag marked `protection` is always on, even if the manifest or an older token omits
 * it. The user can decline a flag marked `permission`.
 */
export const MONITORING_FLAGS = {
  /** Tasks pause while the user needs the machine, according to the user's rules. */
  userActivityYield: { claim: 'user_activity_yield', is: 'protection' },
  /** The machine's load may also be measured for purposes other than deciding when to pause for the user. */
  resourceMonitoring: { claim: 'resource_monitoring', is: 'permission' },
  /** Activity is recorded in the audit log. */
  auditLogging: { claim: 'audit_logging', is: 'protection' },
} as const
export type MonitoringFlagName = keyof typeof MONITORING_FLAGS
export const MONITORING_FLAG_NAMES = Object.keys(MONITORING_FLAGS) as readonly MonitoringFlagName[]

type LimitsOf<Part extends Limit['part']> = {
  readonly [Name in LimitName as (typeof CONSENT_LIMIT_DEFINITIONS)[Name]['part'] extends Part
    ? Name
    : never]: number
}

/** The resource limits, task kinds and monitoring that a consent allows. */
export interface ConsentPermissions {
  readonly resources: LimitsOf<'resources'>
  readonly tasks: LimitsOf<'tasks'> & { readonly kinds: readonly TaskKind[] }
  readonly monitoring: { readonly [Name in MonitoringFlagName]: boolean }
}

/** Everything that a user agrees to, except the requester's identity. */
export interface ConsentTerms {
  readonly permissions: ConsentPermissions
  /** The purposes, one sentence each. Each can be declined separately. */
  readonly purposes: readonly string[]
  readonly data: readonly DataCategory[]
  /** Duration, counted from the grant and again from each renewal. */
  readonly lifetime: Milliseconds
  readonly maxRenewals: number
}

/** The terms that a user narrows or declines. Omitted fields stay unchanged. */
export interface ConsentChoices extends Partial<ConsentLimitValues & Omit<ConsentTerms, 'permissions'>> {
  readonly kinds?: readonly TaskKind[]
  readonly resourceMonitoring?: boolean
}

/** Builds an object with one value for each limit. */
export function mapLimits<T>(make: (name: LimitName) => T): { [Name in LimitName]: T } {
  return Object.fromEntries(LIMIT_NAMES.map((name) => [name, make(name)])) as { [Name in LimitName]: T }
}

type PerFlag<T> = { [Name in MonitoringFlagName]: T }

/** Builds an object with one value for each monitoring flag. */
export function mapMonitoringFlags<T>(make: (name: MonitoringFlagName) => T): PerFlag<T> {
  return Object.fromEntries(MONITORING_FLAG_NAMES.map((name) => [name, make(name)])) as PerFlag<T>
}

/** Flattens permissions into their numeric limits. */
export function flattenLimits({ resources, tasks }: ConsentPermissions): ConsentLimitValues {
  const { kinds: _, ...others } = tasks
  return { ...resources, ...others }
}

/** Builds permissions from flat limits. */
export function buildPermissions(
  limits: ConsentLimitValues,
  kinds: readonly TaskKind[],
  monitoring: ConsentPermissions['monitoring'],
): ConsentPermissions {
  const of = (part: Limit['part']): object => {
    const names = LIMIT_NAMES.filter((name) => CONSENT_LIMIT_DEFINITIONS[name].part === part)
    return Object.fromEntries(names.map((name) => [name, limits[name]]))
  }
  return { resources: of('resources'), tasks: { kinds, ...of('tasks') }, monitoring } as ConsentPermissions
}

export const taskKindsSchema = z.array(z.enum(TASK_KINDS)).max(TASK_KINDS.length)
export const dataCategoriesSchema = z.array(z.enum(DATA_CATEGORIES)).max(DATA_CATEGORIES.length)
export const purposeSchema = z.string().min(1).max(MAX_PURPOSE_LENGTH)
