import type { CoveringConsent } from '@askee/consent'
import { decode, encode, errorCode, type Mesh, type NodeId, type RequestOptions } from '@askee/core'
import { ALLOWS_TRUST_REPORTS_FLAG, knownFeatures, type ProtocolFeature } from '../protocol/features.ts'
import { type Offer, offerResponseSchema } from '../protocol/messages.ts'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '../protocol/names.ts'

/** Sends offers in the newest format that each requester supports, and tracks the features that both sides share. */
export class OfferSender {
  readonly #mesh: Mesh
  readonly #features: () => readonly ProtocolFeature[]
  /** The features of each requester that has responded since it connected. */
  readonly #known = new Map<NodeId, readonly ProtocolFeature[]>()
  readonly #legacyRequesters = new Set<NodeId>()
  /** Requesters with an offer in flight, one entry per offer. */
  #pending: readonly NodeId[] = []

  /** @param features returns this node's current features */
  constructor(mesh: Mesh, features: () => readonly ProtocolFeature[]) {
    this.#mesh = mesh
    this.#features = features
  }

  /**
   * Sends an offer to a requester.
   * @returns `over` if the requester accepted the offer. `unknown` if the requester did not know the newer offer format; the
   *   caller must then call again, and the first release's format is used.
   * @throws AskeeError `mesh/*`, with the requester's error code in `details.code` if it refused
   */
  async send(
    requester: NodeId,
    offer: Omit<Offer, 'v'>,
    conduct: CoveringConsent['conduct'],
    options: RequestOptions,
  ): Promise<'over' | 'unknown'> {
    if (this.#legacyRequesters.has(requester)) {
      await this.#mesh.request(requester, COMPUTE_PROTOCOL_IDS.offer, encode({ v: 1, ...offer }), options)
      return 'over'
    }
    this.#pending = [...this.#pending, requester]
    try {
      const features = [...this.#features(), ...(conduct === 'told' ? [ALLOWS_TRUST_REPORTS_FLAG] : [])]
      const body = encode({ v: 2, ...offer, features })
      const answer = await this.#mesh.request(requester, COMPUTE_PROTOCOL_IDS.featuredOffer, body, options)
      const { maxResponseBytes } = PROTOCOL_LIMITS.featuredOffer
      const known = decode(answer, offerResponseSchema, maxResponseBytes).features
      this.#known.set(requester, knownFeatures(known))
      return 'over'
    } catch (error) {
      if (errorCode(error) !== 'mesh/unsupported-protocol') throw error
      // Tried once per connection, because a requester penalizes requests for unsupported protocols.
      this.#legacyRequesters.add(requester)
      return 'unknown'
    } finally {
      this.#pending = this.#pending.toSpliced(this.#pending.indexOf(requester), 1)
    }
  }

  /** Notifies a requester with the feature `long-tasks` that this node is paused. @throws AskeeError `mesh/*` */
  async sendPaused(
    requester: NodeId,
    notice: Pick<Offer, 'campaign' | 'token'>,
    options: RequestOptions,
  ): Promise<void> {
    await this.#mesh.request(requester, COMPUTE_PROTOCOL_IDS.paused, encode({ v: 1, ...notice }), options)
  }

  isOffering(requester: NodeId): boolean {
    return this.#pending.includes(requester)
  }

  supports(requester: NodeId, feature: ProtocolFeature): boolean {
    return this.#known.get(requester)?.includes(feature) ?? false
  }

  /** Forgets a disconnected requester, which may reconnect with another version. */
  forget(requester: NodeId): void {
    this.#known.delete(requester)
    this.#legacyRequesters.delete(requester)
  }
}
