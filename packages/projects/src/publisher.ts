import {
  AskeeError,
  type Clock,
  decode,
  digestOf,
  encode,
  type Mesh,
  type NodeId,
  type Random,
  type Startable,
  toHex,
} from '@askee/core'
import type { Identity } from '@askee/keys'
import { z } from 'zod'
import { type NewsItem, newsItemSchema, PROJECT_LIMITS, type Profile, profileSchema } from './content.ts'
import {
  PICTURE_LIMITS,
  PICTURE_PROTOCOL,
  signNews,
  signProfile,
  UPDATE_LIMITS,
  UPDATE_PROTOCOL,
  type UpdateRequest,
  type UpdateResponse,
  updateRequestSchema,
  type VolunteerReport,
} from './protocol.ts'
import { reencode, type Stored, storedPicturesSchema } from './storage.ts'

export const publisherStateSchema = z.object({
  profile: profileSchema.nullable(),
  news: z.array(newsItemSchema),
  pictures: storedPicturesSchema,
})
type PublisherState = z.output<typeof publisherStateSchema>

export interface ProjectPublisherComponents {
  readonly identity: Identity
  readonly mesh: Pick<Mesh, 'handle'>
  readonly clock: Clock
  readonly random: Random
  readonly stored: Stored<PublisherState>
  /** Whether a peer may read the news and the progress. */
  readonly isAdmitted: (peer: NodeId) => boolean
  readonly isOpenInvitation: (id: string) => boolean
  /** The public code that the holder of this invitation may share. */
  readonly findPublicCode?: (invitation: string | null) => string | undefined
  /** The job of a campaign, or null if there is no such campaign. */
  readonly findJob: (campaign: string) => UpdateResponse['jobs'][number]
  /** What an admitted volunteer may learn about itself. */
  readonly reportOn?: (volunteer: NodeId) => VolunteerReport
}

/** An omitted field stays as it is, and null removes it. */
export interface ProfileChange {
  readonly about?: string | undefined
  readonly website?: string | null | undefined
  readonly picture?: Uint8Array | null | undefined
}

const EMPTY_PROFILE: Profile = { about: '', website: null, picture: null }

/** The researcher's side: stores the project's profile and news, and serves them and the progress of its jobs. */
export class ProjectPublisher implements Startable {
  readonly #components: ProjectPublisherComponents
  readonly #cleanup: (() => void)[] = []
  #state: PublisherState
  #signed: NonNullable<UpdateResponse['documents']> | undefined

  constructor(components: ProjectPublisherComponents) {
    this.#components = components
    this.#state = components.stored.read() ?? { profile: null, news: [], pictures: [] }
  }

  async start(): Promise<void> {
    const { mesh } = this.#components
    this.#cleanup.push(
      mesh.handle(UPDATE_PROTOCOL, UPDATE_LIMITS, async ({ from, body }) =>
        encode(this.#respond(from, decode(body, updateRequestSchema, UPDATE_LIMITS.maxRequestBytes))),
      ),
      mesh.handle(PICTURE_PROTOCOL, PICTURE_LIMITS, async ({ from, body }) => {
        // Only a reader of the profile knows the ID of its picture.
        const id = toHex(body)
        const mayRead = id === this.#state.profile?.picture || this.#components.isAdmitted(from)
        const picture = mayRead ? this.picture(id) : undefined
        if (picture === undefined) throw new AskeeError('project/unknown', 'there is no such picture')
        return picture
      }),
    )
  }

  async stop(): Promise<void> {
    for (const clean of this.#cleanup.splice(0)) clean()
  }

  show(): { profile: Profile | null; signedProfile: string | null; news: NewsItem[] } {
    const { profile, news } = this.#state
    return { profile, signedProfile: this.#documents().profile, news }
  }

  picture(id: string): Uint8Array | undefined {
    return this.#state.pictures.find(([one]) => one === id)?.[1]
  }

  /** @throws AskeeError `project/picture` */
  async setProfile({ about, website, picture }: ProfileChange): Promise<void> {
    const added = picture && (await reencode(picture, PROJECT_LIMITS.uploadPixels))
    const before = this.#state.profile ?? EMPTY_PROFILE
    const profile = {
      about: about ?? before.about,
      website: website === undefined ? before.website : website,
      picture: added === undefined ? before.picture : added && digestOf(added),
    }
    this.#change({ profile: Object.values(profile).some(Boolean) ? profile : null }, added)
  }

  /** @throws AskeeError `project/picture` */
  async publishNews(text: string, picture?: Uint8Array): Promise<NewsItem> {
    const { clock, random } = this.#components
    const added = picture && (await reencode(picture, PROJECT_LIMITS.uploadPixels))
    const id = toHex(random.bytes(4))
    const item = { id, published: Math.floor(clock.now()), text, picture: added ? digestOf(added) : null }
    this.#change({ news: [item, ...this.#state.news].slice(0, PROJECT_LIMITS.newsItems) }, added)
    return item
  }

  /** @throws AskeeError `project/unknown` */
  removeNews(id: string): void {
    const news = this.#state.news.filter((item) => item.id !== id)
    if (news.length === this.#state.news.length)
      throw new AskeeError('project/unknown', `No news has the id ${id}. To list them: askee project show`)
    this.#change({ news })
  }

  #change(change: Partial<PublisherState>, added?: Uint8Array | null): void {
    const { profile, news, pictures } = { ...this.#state, ...change }
    const all = new Map(added ? [...pictures, [digestOf(added), added]] : pictures)
    const used = new Set([profile, ...news].map((owner) => owner?.picture))
    this.#state = { profile, news, pictures: [...all].filter(([id]) => used.has(id)) }
    this.#signed = undefined
    this.#components.stored.write(this.#state)
  }

  #documents(): NonNullable<UpdateResponse['documents']> {
    const { identity } = this.#components
    const { profile, news } = this.#state
    this.#signed ??= {
      profile: profile && signProfile(identity, profile),
      news: news.length === 0 ? null : signNews(identity, news),
    }
    return this.#signed
  }

  #respond(from: NodeId, request: UpdateRequest): UpdateResponse {
    const { isAdmitted, isOpenInvitation, findJob, findPublicCode, reportOn } = this.#components
    const admitted = isAdmitted(from)
    if (!admitted && (request.invitation === null || !isOpenInvitation(request.invitation)))
      throw new AskeeError('project/private', 'only volunteers of this project may read about it')
    const documents = admitted ? this.#documents() : { ...this.#documents(), news: null }
    const revision = digestOf(encode(documents))
    const code = admitted ? findPublicCode?.(request.invitation) : undefined
    return {
      ...(code && { code }),
      revision,
      documents: revision === request.revision ? null : documents,
      jobs: admitted ? request.campaigns.map(findJob) : [],
      ...(reportOn && { volunteer: admitted ? reportOn(from) : null }),
    }
  }
}
