import { z } from 'zod'
import { get } from '../route.ts'
import { ADMISSION_STATUSES, admissionRoutes, standingSchema } from './admission.ts'
import { queryInteger } from './common.ts'
import { transfersSchema } from './transfers.ts'
import { jobWaitsSchema } from './waits.ts'

export * from './admission.ts'

/** What a volunteer does, or why it is idle. docs/researchers/volunteers.md explains each state. */
export const VOLUNTEER_STATES = [
  'working',
  'in-use',
  'paused',
  'no-task',
  'backoff',
  'consent-ending',
  'low-disk',
  'low-reputation',
  'no-claims',
  'excluded',
  'stopped',
  'waiting',
  'not-admitted',
  'removed',
  'blocked',
  'clock-differs',
  'suspects-project',
  'no-offer',
  'consent-ended',
  'offline',
] as const
export type VolunteerState = (typeof VOLUNTEER_STATES)[number]

/** The sort orders: most hours, most CPUs, most recently seen, the order of `VOLUNTEER_STATES`, or expiring consents first. */
export const VOLUNTEER_SORTS = ['hours', 'cpus', 'seen', 'state', 'consent'] as const
export type VolunteerSort = (typeof VOLUNTEER_SORTS)[number]

/** The maximum number of volunteers in one page, which is enough for all that an agent stores. */
export const MAX_VOLUNTEER_PAGE = 100_000

const state = z.enum(VOLUNTEER_STATES)

const volunteerSchema = z.object({
  node: z.string(),
  state,
  /** How many tasks the volunteer offered to run at once, each on one CPU. 0 if none of its offers was accepted. */
  cpus: z.number().int(),
  /** How many of these CPUs have a task now. */
  busyCpus: z.number().int(),
  /** For how long its CPUs have had tasks, summed over the CPUs. This is elapsed time by the requester's clock, not CPU time. */
  taskTimeMs: z.number(),
  /** When it was last connected. */
  lastSeen: z.number(),
  /** When its consent ends or ended. Null for a browser tab that has not offered work yet. */
  consentEnds: z.number().nullable(),
  /** Set if that consent expires soon or has just expired. */
  nearExpiry: z.literal(true).optional(),
  /** The name that the volunteer gave its machine. It is untrusted text, and need not be unique. */
  name: z.string().optional(),
  /** The researcher's label for it. */
  label: z.string().optional(),
  /** Whether the project admits it, or why not. */
  admission: z.enum(ADMISSION_STATUSES),
  /** Whether it gets work, why not, until when, and what changes that. */
  standing: standingSchema,
  /** Set if the researcher approved it. */
  approved: z.literal(true).optional(),
  /** The ID of the private invitation with which it joined. */
  invitation: z.string().optional(),
  /** Set if it is the researcher's own: marked so, joined with such an invitation, or a member of the fleet. */
  own: z.literal(true).optional(),
  /** Set if it waits because it replaced a recovery code that several computers have used. It may be the owner or a thief. */
  disputed: z.literal(true).optional(),
  /** Set for a site, whose nodes share this entry: how many of them are connected. */
  siteNodes: z.number().int().optional(),
  /** The site's hosts on which a node is excluded for a wrong result, as they name themselves. Omitted if there is none. */
  faultyHosts: z.array(z.string()).optional(),
  transfers: transfersSchema,
})
export type VolunteerView = z.output<typeof volunteerSchema>

const totalsSchema = z.object({
  volunteers: z.number().int(),
  /** The number of volunteers in each state that has any. */
  states: z.partialRecord(state, z.number().int()),
  /** The CPUs of the volunteers that are connected, have a consent and are not excluded. */
  cpus: z.number().int(),
  busyCpus: z.number().int(),
  taskTimeMs: z.number(),
})
export type VolunteerTotalsView = z.output<typeof totalsSchema>

const pageSchema = z.object({
  /** Totals of all volunteers, whatever the query. */
  totals: totalsSchema,
  /** How many volunteers match the query, on all pages together. */
  matches: z.number().int(),
  volunteers: z.array(volunteerSchema),
})
export type VolunteerPageView = z.output<typeof pageSchema>

const querySchema = z.strictObject({
  /** A part of the node's id, name or label, in upper or lower case. */
  search: z.string().max(255).optional(),
  state: state.optional(),
  sort: z.enum(VOLUNTEER_SORTS).default('hours'),
  offset: queryInteger(0, Number.MAX_SAFE_INTEGER).default(0),
  limit: queryInteger(0, MAX_VOLUNTEER_PAGE).default(50),
})
export type VolunteerQuery = {
  readonly [Name in keyof typeof querySchema.shape]?: z.output<typeof querySchema>[Name] | undefined
}

/** Routes for the nodes that offered to work for this one. */
export const volunteerRoutes = {
  jobWaits: get('/v1/campaigns/:id/waits', {
    summary: "What the open tasks of a campaign's whole job wait for, and why each idle volunteer gets none",
    response: jobWaitsSchema,
  }),
  volunteers: get('/v1/volunteers', {
    summary: 'Totals of this computer’s volunteers, and one page of them',
    query: querySchema,
    response: pageSchema,
    client:
      (send) =>
      (query: VolunteerQuery = {}) =>
        send({ query }),
  }),
  ...admissionRoutes,
}
