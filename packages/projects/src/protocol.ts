/** The requests that a volunteer sends to a project, and the documents that the project signs. */
import { signJws, verifyDocument } from '@askee/consent/jws'
import { AskeeError, type NodeId, type ProtocolLimits, type ProtocolName } from '@askee/core'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import {
  invitationCodeSchema,
  jobProgressSchema,
  type NewsItem,
  newsItemSchema,
  PROFILE_DOCUMENT,
  PROJECT_LIMITS,
  type Profile,
  profileSchema,
} from './content.ts'
import { ratingSchema, voteSchema } from './rating.ts'

export const UPDATE_PROTOCOL: ProtocolName = '/askee/project/update/1'
/** Takes the 32 bytes of a picture's ID, and returns the picture. */
export const PICTURE_PROTOCOL: ProtocolName = '/askee/project/picture/1'

const RATE = { ratePerSecond: 0.5, burst: 12, concurrency: 2 }
export const UPDATE_LIMITS: ProtocolLimits = { ...RATE, maxRequestBytes: 2048, maxResponseBytes: 40 * 1024 }
export const PICTURE_LIMITS: ProtocolLimits = {
  ...RATE,
  maxRequestBytes: 32,
  maxResponseBytes: PROJECT_LIMITS.pictureBytes,
}

/** How many jobs of one project a volunteer follows. */
export const MAX_JOBS = 12
export const idSchema = z.string().min(1).max(64)

export const updateRequestSchema = z.object({
  /** The revision that the volunteer has. The response omits the documents if it is current. */
  revision: z.string().max(64).nullable(),
  /** The ID of an invitation, which entitles to the profile. */
  invitation: idSchema.nullable(),
  /** Campaigns that the volunteer worked for. */
  campaigns: z.array(idSchema).max(MAX_JOBS),
})
export type UpdateRequest = z.output<typeof updateRequestSchema>

/** What a project reports to the requesting volunteer about itself. */
const volunteerReportSchema = z.object({
  /** Null while the project withholds it. The last reported rating then stays valid. */
  rating: ratingSchema.nullable(),
  lastVote: voteSchema.nullable(),
  /** The shortest time between two requests for a live display, in milliseconds. */
  interval: z.int().min(0).max(600_000),
})
export type VolunteerReport = z.output<typeof volunteerReportSchema>

const jobReportSchema = jobProgressSchema.extend({
  id: idSchema,
  /** The position of the campaign's first task in the job. */
  offset: z.int().min(0).optional(),
})

export const updateResponseSchema = z.object({
  revision: z.string().max(64),
  documents: z.object({ profile: z.string().nullable(), news: z.string().nullable() }).nullable(),
  /** The job of each requested campaign, or null for one that was deleted. Empty unless the volunteer is admitted. */
  jobs: z.array(jobReportSchema.nullable()).max(MAX_JOBS),
  /** A code that the volunteer may share. Only a project that is open to the public has one. */
  code: invitationCodeSchema.optional().catch(undefined),
  /** Null unless the volunteer is admitted. */
  volunteer: volunteerReportSchema.nullish().catch(undefined),
})
export type UpdateResponse = z.output<typeof updateResponseSchema>

const PROFILE = { ...PROFILE_DOCUMENT, name: 'profile', schema: profileSchema.extend({ iss: z.string() }) }
const NEWS = {
  name: 'list of news',
  type: 'project-news+jwt',
  maxBytes: 24 * 1024,
  schema: z.object({ iss: z.string(), items: z.array(newsItemSchema).max(PROJECT_LIMITS.newsItems) }),
}

export function signProfile(identity: Identity, profile: Profile): string {
  return signJws(identity, PROFILE.type, { iss: identity.id, ...profile })
}

export function signNews(identity: Identity, items: readonly NewsItem[]): string {
  const payload = { iss: identity.id, items }
  return signJws(identity, NEWS.type, payload)
}

/** @throws AskeeError `consent/*` unless `project` signed both documents and they are within the limits */
export function verifyDocuments(
  project: NodeId,
  { profile, news }: NonNullable<UpdateResponse['documents']>,
): { profile: Profile | null; news: NewsItem[] } {
  const fromProject = <T>({ iss, ...content }: T & { iss: string }) => {
    if (iss !== project) throw new AskeeError('consent/issuer', `expected ${project}, received ${iss}`)
    return content
  }
  return {
    profile: profile === null ? null : fromProject(verifyDocument(profile, PROFILE)),
    news: news === null ? [] : fromProject(verifyDocument(news, NEWS)).items,
  }
}
