import type { CoveringConsent } from '@askee/consent'
import { decode, encode, errorCode, type Mesh, type NodeId, type RequestOptions } from '@askee/core'
import { CONDUCT_TOLD, type Feature, knownFeatures } from '../protocol/features.ts'
import { featuredOfferAnswerSchema, type Offer } from '../protocol/messages.ts'
import { PROTOCOL_LIMITS, PROTOCOLS } from '../protocol/names.ts'

/** Sends offers in the newest form that each requester takes, and knows which features both sides have. */
export class Offers {
  readonly #mesh: Mesh
  readonly #features: () => readonly Feature[]
  /** Of requesters that answered since they connected; an empty list for those of the first release. */
  readonly #known = new Map<NodeId, readonly Feature[]>()
  readonly #released = new Set<NodeId>()
  /** Requesters whose answer to an offer is awaited, once for each. */
  #asked: readonly NodeId[] = []

  /** @param features that this node has now */
  constructor(mesh: Mesh, features: () => readonly Feature[]) {
    this.#mesh = mesh
    this.#features = features
  }

  /**
   * @returns `over` when it was taken, `unknown` when the requester does not know this form: to be sent once more, in the form of the first release
   * @throws AskeeError `mesh/*`, with the requester's own code as `details.code` when it refused
   */
  async send(
    requester: NodeId,
    offer: Omit<Offer, 'v'>,
    conduct: CoveringConsent['conduct'],
    options: RequestOptions,
  ): Promise<'over' | 'unknown'> {
    if (this.#released.has(requester)) {
      await this.#mesh.request(requester, PROTOCOLS.offer, encode({ v: 1, ...offer }), options)
      return 'over'
    }
    this.#asked = [...this.#asked, requester]
    try {
      const features = [...this.#features(), ...(conduct === 'told' ? [CONDUCT_TOLD] : [])]
      const body = encode({ v: 2, ...offer, features })
      const answer = await this.#mesh.request(requester, PROTOCOLS.featuredOffer, body, options)
      const { maxResponseBytes } = PROTOCOL_LIMITS.featuredOffer
      const known = decode(answer, featuredOfferAnswerSchema, maxResponseBytes).features
      this.#known.set(requester, knownFeatures(known))
      return 'over'
    } catch (error) {
      if (errorCode(error) !== 'mesh/unsupported-protocol') throw error
      // Asked once for each connection: a requester counts such questions against the one who asks.
      this.#released.add(requester)
      return 'unknown'
    } finally {
      this.#asked = this.#asked.toSpliced(this.#asked.indexOf(requester), 1)
    }
  }

  /** Notifies a requester with the feature `long-tasks` that this node is paused. @throws AskeeError `mesh/*` */
  async sendPaused(
    requester: NodeId,
    notice: Pick<Offer, 'campaign' | 'token'>,
    options: RequestOptions,
  ): Promise<void> {
    await this.#mesh.request(requester, PROTOCOLS.paused, encode({ v: 1, ...notice }), options)
  }

  /** Whether an offer to this requester is under way. */
  isOffering(requester: NodeId): boolean {
    return this.#asked.includes(requester)
  }

  /** Whether the requester said that it knows the feature. */
  knows(requester: NodeId, feature: Feature): boolean {
    return this.#known.get(requester)?.includes(feature) ?? false
  }

  /** The requester disconnected: it may come back as another version. */
  forget(requester: NodeId): void {
    this.#known.delete(requester)
    this.#released.delete(requester)
  }
}
