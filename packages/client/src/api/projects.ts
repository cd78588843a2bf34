import {
  aboutSchema,
  jobProgressSchema,
  newsItemSchema,
  newsTextSchema,
  PROJECT_LIMITS,
  profileSchema,
  websiteSchema,
} from '@askee/projects/content'
import { ratingSchema, voteSchema } from '@askee/projects/rating'
import { z } from 'zod'
import { get, post } from '../route.ts'

/** A PNG or JPEG file in base64, within `PROJECT_LIMITS.uploadBytes` and `uploadPixels`. */
const uploadSchema = z.base64().max(Math.ceil(PROJECT_LIMITS.uploadBytes / 3) * 4)
const MAX_BODY_BYTES = 2 * PROJECT_LIMITS.uploadBytes

/** What this node publishes about its own project. */
const ownProjectSchema = z.object({
  profile: profileSchema.nullable(),
  /** The profile as a compact JWS, for the invitation page. */
  signedProfile: z.string().nullable(),
  /** Newest first. */
  news: z.array(newsItemSchema),
  /** The domain at which this node serves its invitations' pages. Only a server has one. */
  domain: z.string().optional(),
})
export type OwnProjectView = z.output<typeof ownProjectSchema>

/** A task of this computer. */
const ownTaskSchema = z.object({
  /** Its position in the job, from 0. */
  index: z.int(),
  /** An `answered` task awaits the project's verdict. */
  state: z.enum(['running', 'answered', 'accepted', 'rejected']),
})

/** A job that this computer helped. */
const helpedJobSchema = z.object({
  id: z.string(),
  purpose: z.string(),
  /** The tasks of the job that this computer finished. */
  contributed: z.int(),
  /** As the project last reported it. Null if it never did. */
  progress: jobProgressSchema.nullable(),
  /** When this computer first worked for the job, if that was recorded. */
  began: z.number().optional(),
  /** When this computer learned that the job had ended: the moment for thanks. */
  ended: z.number().nullable(),
  /** This computer's latest tasks, a few hundred at most. */
  own: z.array(ownTaskSchema),
})

/** A project that this computer has a consent for, or has worked for. All of its texts are untrusted. */
const projectSchema = z.object({
  node: z.string(),
  name: z.string().nullable(),
  /** The ID of its live consent, or else of its latest one. */
  consent: z.string().nullable(),
  live: z.boolean(),
  profile: profileSchema.nullable(),
  /** Newest first. */
  news: z.array(newsItemSchema),
  /** Newest first. */
  jobs: z.array(helpedJobSchema),
  /** The text of a QR code with which others can join. A private project, and an older one, has none. */
  code: z.string().optional(),
  /** These survive restarts and the end of a consent. `since` is the time of the first task that was counted. */
  totals: z.object({
    tasks: z.int(),
    cpuTimeMs: z.number(),
    since: z.number().nullable(),
    /** How many of `tasks` this personality's earlier computers did. `cpuTimeMs` is this computer's alone. Omitted if 0. */
    inheritedTasks: z.int().optional(),
  }),
  /** How the project rates this computer. Absent until it reports that, and `unsupported` if it could not. */
  rating: z.union([ratingSchema, z.literal('unsupported')]).optional(),
  /** This computer's latest answer that has a verdict. `index` is the task's position in its job, and `at` the verdict's time. */
  lastVote: voteSchema.extend({ index: z.int(), at: z.number() }).optional(),
  /** When a live display should call `watchProjects` again. Absent if no change is expected before the agent's next event. */
  staleInMs: z.number().optional(),
})
export type ProjectView = z.output<typeof projectSchema>

const creditNameSchema = z.object({
  /** Null if the volunteer has chosen none, or has withdrawn it. */
  name: z.string().nullable(),
  /** Whether the project has confirmed this. Until then the agent keeps sending it. */
  isDelivered: z.boolean(),
})
export type CreditNameView = z.output<typeof creditNameSchema>

/** Routes for the profile and news of this node's project, and for the projects that this computer helps. */
export const projectRoutes = {
  ownProject: get('/v1/project', {
    summary: "The profile and news of this computer's project",
    response: ownProjectSchema,
  }),
  /** An omitted field stays as it is, and null removes it. @throws AskeeError `project/picture` */
  setProfile: post('/v1/project/profile', {
    summary: "Changes the picture, description or website of this computer's project",
    body: z.strictObject({
      about: aboutSchema.optional(),
      website: websiteSchema.nullable().optional(),
      picture: uploadSchema.nullable().optional(),
    }),
    maxBodyBytes: MAX_BODY_BYTES,
    response: ownProjectSchema,
  }),
  /** @throws AskeeError `project/picture` */
  publishNews: post('/v1/project/news', {
    summary: 'Publishes news to the volunteers',
    body: z.strictObject({ text: newsTextSchema, picture: uploadSchema.optional() }),
    maxBodyBytes: MAX_BODY_BYTES,
    response: newsItemSchema,
  }),
  /** @throws AskeeError `project/unknown` */
  removeNews: post('/v1/project/news/:id/remove', {
    summary: 'Removes a news item',
    response: ownProjectSchema,
  }),
  /** @throws AskeeError `invitation/unknown`, `project/no-page` if there is neither `url` nor a page of this node */
  invitationPoster: post('/v1/invitations/:id/poster', {
    summary: "The https code and the poster of an invitation's page",
    /** `url` is the address at which the page is published. Default: the invitation's `page`. */
    body: z.strictObject({ url: z.string().max(200).optional() }),
    /** `url` is the text of the code. `posterHtml` is a complete file that loads nothing. */
    response: z.object({ url: z.string(), codeSvg: z.string(), posterHtml: z.string() }),
  }),
  /** @throws AskeeError `invitation/unknown`, `project/no-page` if `url` is not an https address */
  invitationPage: post('/v1/invitations/:id/page', {
    summary: "A ZIP archive of an invitation's web page, without installers",
    /** `url` is the address at which the archive will be unpacked. */
    body: z.strictObject({ url: z.string().max(200) }),
    response: 'bytes',
    client: (send) => async (id: string, body: { url: string }) =>
      (await send({ params: { id }, body })).parts(),
  }),
  projects: get('/v1/projects', {
    summary: 'The projects that this computer helps or helped, with totals, progress and news',
    response: z.array(projectSchema),
  }),
  /** Answers within a few seconds, also if a project does not. */
  refreshProjects: post('/v1/projects/refresh', {
    summary: 'Asks the projects with a live consent for their progress and news now',
    response: z.array(projectSchema),
  }),
  /** Answers at once. Unlike `projects`, it also lists the jobs whose first task is still running here. */
  watchProjects: post('/v1/projects/watch', {
    summary:
      'The projects, for a live display. Asks those with recent work for their progress, every few seconds at most',
    response: z.array(projectSchema),
  }),
  /** @throws AskeeError `project/unknown` */
  projectPicture: get('/v1/projects/pictures/:id', {
    summary: 'A picture of a profile or of news, as a JPEG that this agent encoded',
    response: z.object({ dataUrl: z.string().startsWith('data:image/jpeg;base64,') }),
  }),
  /**
   * A request reveals this computer's address to the project. Before a consent it is therefore sent only over an existing
   * connection, as after scanning a code, or with `mayConnect`, which needs the user's click.
   * @throws AskeeError `consent/unknown`
   */
  invitationProfile: post('/v1/consents/:id/profile', {
    summary: 'The profile of the project that an invitation or consent is for',
    body: z.strictObject({ mayConnect: z.boolean().default(false) }),
    response: z.object({
      profile: profileSchema.nullable(),
      /** Why `profile` is null: the project has `none`, or it was `not-asked` or `unreachable`. */
      missing: z.enum(['none', 'not-asked', 'unreachable']).nullable(),
    }),
  }),
  /** @throws AskeeError `consent/unknown`, `consent/phase` if the consent was never granted */
  creditName: get('/v1/consents/:id/credit', {
    summary: "The name under which a consent's project may thank this volunteer",
    response: creditNameSchema,
  }),
  /** A published record cannot be recalled. @throws AskeeError `project/name`, and as `creditName` does */
  setCreditName: post('/v1/consents/:id/credit', {
    summary: 'Chooses that name, or withdraws it with null',
    body: z.strictObject({ name: z.string().max(PROJECT_LIMITS.creditNameLength).nullable() }),
    response: creditNameSchema,
  }),
}
