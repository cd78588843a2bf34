import {
  BoundedMap,
  type Clock,
  createTokenBucket,
  decode,
  digestOf,
  encode,
  errorText,
  fromHex,
  type Logger,
  type Mesh,
  type NodeId,
  type TokenBucketLimiter,
} from '@askee/core'
import { z } from 'zod'
import { type NewsItem, newsItemSchema, PROJECT_LIMITS, type Profile, profileSchema } from './content.ts'
import {
  PICTURE_LIMITS,
  PICTURE_PROTOCOL,
  UPDATE_LIMITS,
  UPDATE_PROTOCOL,
  type UpdateRequest,
  type UpdateResponse,
  updateResponseSchema,
  verifyDocuments,
} from './protocol.ts'
import { reencode, type Stored, storedPicturesSchema } from './storage.ts'

/** With these limits the cache stays below 4 MiB. */
const MAX_PROJECTS = 32
const MAX_PICTURES = 48
/** Pictures are downloaded for the profile and this many of the newest news. */
const ILLUSTRATED_NEWS = 3
/** Bounds the traffic and the decoding time that one project can cause by changing its pictures. */
const PICTURE_RATE = { burst: 8, perSecond: 1 / 3600 }

const publicationSchema = z.object({
  revision: z.string(),
  profile: profileSchema.nullable(),
  news: z.array(newsItemSchema),
  code: z.string().optional(),
})
type Publication = z.output<typeof publicationSchema>
export const readerCacheSchema = z.object({
  projects: z.array(z.tuple([z.string(), publicationSchema])),
  pictures: storedPicturesSchema,
})

export interface ProjectReaderComponents {
  readonly mesh: Pick<Mesh, 'request'>
  readonly clock: Clock
  readonly logger: Logger
  readonly stored: Stored<z.output<typeof readerCacheSchema>>
  /** For a browser tab, which has no image codecs. */
  readonly skipsPictures?: boolean
}

/** Fetches, verifies and caches what projects publish. It contacts a project only in `fetch`. */
export class ProjectReader {
  readonly #components: ProjectReaderComponents
  readonly #projects = new BoundedMap<string, Publication>(MAX_PROJECTS)
  /** Re-encoded here, and stored under the ID of the original. */
  readonly #pictures = new BoundedMap<string, Uint8Array>(MAX_PICTURES)
  readonly #pictureLimiters = new BoundedMap<string, TokenBucketLimiter>(MAX_PROJECTS)
  #isDirty = false

  constructor(components: ProjectReaderComponents) {
    this.#components = components
    const { projects = [], pictures = [] } = components.stored.read() ?? {}
    for (const [project, publication] of projects) this.#projects.set(project, publication)
    for (const [id, picture] of pictures) this.#pictures.set(id, picture)
  }

  /** The cached profile and news. A picture that is not available is omitted. */
  get(project: string): { profile: Profile | null; news: NewsItem[]; code?: string } {
    const { profile = null, news = [], code } = this.#projects.get(project) ?? {}
    const withPicture = <T extends { picture: string | null }>(owner: T): T =>
      this.#pictures.has(owner.picture ?? '') ? owner : { ...owner, picture: null }
    return { profile: profile && withPicture(profile), news: news.map(withPicture), ...(code && { code }) }
  }

  picture(id: string): Uint8Array | undefined {
    return this.#pictures.get(id)
  }

  /**
   * Updates the cache, and returns the progress of the requested campaigns and the report on this volunteer. Pictures are
   * downloaded now and not when they are shown, so that the project does not learn when its news is read.
   * @throws AskeeError `mesh/*`, `codec/*`, `consent/*`
   */
  async fetch(
    project: NodeId,
    request: Omit<UpdateRequest, 'revision'>,
    signal: AbortSignal,
  ): Promise<Pick<UpdateResponse, 'jobs' | 'volunteer'>> {
    const { maxResponseBytes } = UPDATE_LIMITS
    const body = encode({ ...request, revision: this.#projects.get(project)?.revision ?? null })
    const bytes = await this.#components.mesh.request(project, UPDATE_PROTOCOL, body, {
      maxResponseBytes,
      signal,
    })
    const { revision, documents, jobs, code, volunteer } = decode(
      bytes,
      updateResponseSchema,
      maxResponseBytes,
    )
    const cached = this.#projects.get(project)
    const current = documents === null ? cached : { revision, ...verifyDocuments(project, documents) }
    if (current !== undefined && (current !== cached || current.code !== code)) {
      const { code: _, ...content } = current
      this.#projects.set(project, { ...content, ...(code && { code }) })
      this.#isDirty = true
    }
    if (this.#components.skipsPictures) return { jobs, volunteer }
    const { profile, news = [] } = this.#projects.get(project) ?? {}
    for (const id of [profile, ...news.slice(0, ILLUSTRATED_NEWS)].flatMap((owner) => owner?.picture ?? []))
      await this.#fetchPicture(project, id, signal).catch((error: unknown) =>
        this.#components.logger.debug({ project, error: errorText(error) }, 'a picture is not available'),
      )
    return { jobs, volunteer }
  }

  save(): void {
    if (this.#isDirty)
      this.#components.stored.write({ projects: [...this.#projects], pictures: [...this.#pictures] })
    this.#isDirty = false
  }

  async #fetchPicture(project: NodeId, id: string, signal: AbortSignal): Promise<void> {
    const { mesh, clock } = this.#components
    const cached = this.#pictures.get(id)
    // Setting it again delays its eviction.
    if (cached !== undefined) return void this.#pictures.set(id, cached)
    const limiter = this.#pictureLimiters.get(project) ?? createTokenBucket(clock, PICTURE_RATE)
    this.#pictureLimiters.set(project, limiter)
    if (!limiter()) return
    const { maxResponseBytes } = PICTURE_LIMITS
    const file = await mesh.request(project, PICTURE_PROTOCOL, fromHex(id), { maxResponseBytes, signal })
    if (digestOf(file) !== id) throw new Error('the picture is not the one that the project signed')
    if (hasSeveralScans(file)) throw new Error('the picture is a JPEG of several scans')
    this.#pictures.set(id, await reencode(file, PROJECT_LIMITS.pictureWidth * PROJECT_LIMITS.pictureHeight))
    this.#isDirty = true
  }
}

/**
 * A published JPEG has one scan. Thousands would block the agent for many seconds. The markers are counted wherever they
 * occur, because a false segment length can hide them from a parser.
 */
function hasSeveralScans(file: Uint8Array): boolean {
  const isMarker = (at: number, code: number): boolean => file[at] === 0xff && file[at + 1] === code
  return isMarker(0, 0xd8) && file.filter((_, at) => isMarker(at, 0xda)).length > 1
}
