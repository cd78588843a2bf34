import { parse } from '@askee/core'
import { z } from 'zod'
import { withErrorCode } from '../errors.ts'

/** The jurisdiction of the people whom an event concerns. It determines which retention rule applies to the event. */
export const regionSchema = z.enum(['EU', 'US', 'other'])
export type RetentionJurisdiction = z.output<typeof regionSchema>

const ACTION_PATTERN = /^(\*|[a-z][a-z0-9-]*\.(\*|[a-z][a-z0-9-]*))$/
const actions = z.array(z.string().regex(ACTION_PATTERN, 'expected consent.used, consent.* or *')).min(1)
const days = z.int().min(0).max(36_500)
const name = z.string().regex(/^[a-z][a-z0-9-]{0,63}$/)
const text = z.string().min(1).max(300)

const retentionSchema = z
  .strictObject({
    name,
    actions,
    regions: z.union([z.literal('all'), z.array(regionSchema).min(1)]),
    /** Minimum number of days for which an event's content must be retained. */
    leastDays: days,
    /** Maximum number of days for which an event's content may be retained, or null for no limit. */
    mostDays: days.nullable(),
    /** The legal basis of the retention periods. The text also says which periods Askee's authors chose themselves. */
    source: text,
  })
  .refine(({ leastDays, mostDays }) => mostDays === null || leastDays <= mostDays, {
    message: 'leastDays must not exceed mostDays',
  })
export type RetentionRule = z.output<typeof retentionSchema>

const evidenceSchema = z.discriminatedUnion('kind', [
  /** A rule that each event whose action is `act` must follow an event about the same subject whose action is `needs`. */
  z.strictObject({ kind: z.literal('before'), name, act: z.string(), needs: z.string(), source: text }),
  /** A rule that an event whose action is `act` must occur every `days` days. It applies once the log is that old. */
  z.strictObject({ kind: z.literal('every'), name, act: z.string(), days: days.min(1), source: text }),
  /** Every entry older than `days` days must be covered by a cosigned checkpoint. */
  z.strictObject({ kind: z.literal('cosigned'), name, days: days.min(1), source: text }),
])

/** A compliance profile: the retention, evidence and erasure rules of one regulation. */
const profileSchema = z
  .strictObject({
    id: name,
    title: text,
    /** The retention rules. The first one that matches an audit event's action and region applies. */
    retention: z.array(retentionSchema).min(1),
    evidence: z.array(evidenceSchema),
    /** The deadline for erasure requests, or null if there is no right to erasure. */
    erasure: z.strictObject({ withinDays: days, source: text }).nullable(),
    /** The main controls of the regulation that no log can show. */
    unchecked: z.array(text).optional(),
  })
  .refine(
    ({ retention }) => {
      const own = retention.find((rule) => rule.actions.some((pattern) => matches(pattern, 'audit.purged')))
      return own === undefined || own.mostDays === null
    },
    { message: 'the acts of the log itself (audit.*) are the chain of custody: their mostDays is null' },
  )
export type ComplianceProfile = z.output<typeof profileSchema>

/** Validates a compliance profile. @throws AskeeError `audit/profile` */
export function parseProfile(data: unknown): ComplianceProfile {
  return withErrorCode('audit/profile', 'invalid compliance rules', () => parse(data, profileSchema))
}

/** Describes each control that `checkCompliance` checks for a profile, with its source. */
export function listControls({ retention, evidence, erasure }: ComplianceProfile): string[] {
  const periods = retention.filter(({ leastDays, mostDays }) => leastDays > 0 || mostDays !== null)
  return [
    ...periods.map(({ name, leastDays, mostDays, source }) => {
      const days = mostDays === null ? `at least ${leastDays}` : `${leastDays} to ${mostDays}`
      return `${name}: entries stay readable for ${days} days (${source})`
    }),
    ...evidence.map((rule) => `${rule.name}: ${describeEvidence(rule)} (${rule.source})`),
    ...(erasure === null ? [] : [`erasure: done within ${erasure.withinDays} days (${erasure.source})`]),
    'legal-hold: each hold is in force until its release',
  ]
}

function describeEvidence(rule: ComplianceProfile['evidence'][number]): string {
  if (rule.kind === 'before') return `${rule.needs} precedes each ${rule.act}`
  return rule.kind === 'every' ? `${rule.act} every ${rule.days} days` : `cosigned within ${rule.days} days`
}

/** The retention rule for an action and region, if any. */
export function findRetentionRule(
  profile: ComplianceProfile,
  action: string,
  region: RetentionJurisdiction,
): RetentionRule | undefined {
  return profile.retention.find(
    (rule) =>
      (rule.regions === 'all' || rule.regions.includes(region)) &&
      rule.actions.some((pattern) => matches(pattern, action)),
  )
}

function matches(pattern: string, action: string): boolean {
  if (pattern === '*' || pattern === action) return true
  return pattern.endsWith('.*') && action.startsWith(pattern.slice(0, -1))
}
