import { AdaptiveTimeout } from '@askee/compute-protocol/adaptive-timeout'
import { isBeacon } from '@askee/compute-protocol/admission'
import { signSoftwareClaims } from '@askee/compute-protocol/claims'
import {
  ALLOWS_RECORDS_FLAG,
  ALLOWS_TRUST_REPORTS_FLAG,
  ALLOWS_ZONE_NOTICES_FLAG,
  BASE_FEATURES,
  missingFeatures,
  PROTOCOL_FEATURES,
  RECENT_RELEASE_FLAG,
} from '@askee/compute-protocol/features'
import {
  isFromFuture,
  isPastDeadline,
  type Manifest,
  requiresZkProof,
  type SignedManifest,
  verifyManifest,
} from '@askee/compute-protocol/manifest'
import {
  type Offer,
  offerResponseSchema,
  softwareClaimsRequestSchema,
} from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { FACTORS_PROOF_FEATURE } from '@askee/compute-protocol/proofs'
import { getRequiredConsentLimits } from '@askee/compute-protocol/task-limits'
import type { WorkRequest } from '@askee/consent'
import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  decode,
  encode,
  errorText,
  type Milliseconds,
  type NodeId,
  type Timestamp,
} from '@askee/core'
import type { WorkerContext } from '../context.ts'
import { toWorkRequest } from '../execution/consent-guard.ts'
import { countUsableSlots } from '../execution/scheduler.ts'
import { hasWorkBuffer } from '../init.ts'
import { isAllowed } from '../limits/clauses.ts'
import { findCoveringConsent } from '../limits/consent-admission.ts'
import { ANNOUNCEMENT_TTL, MAX_OFFER_REFRESH, MIN_OFFER_REFRESH } from '../timing.ts'
import { outdatedRequesterError, probeIsOutdated } from './requester-release.ts'
import { retryWhileBusy } from './retry.ts'

/** Approximate size of an offer and its response, without the token. */
const OFFER_BYTES = 1024

/** Error codes of a session that was refused because of clock skew. */
const CLOCK_SKEW_CODES = /^(?:envelope|session)\/(?:future|stale)$/

/** Maximum number of cached announcements that no consent covers. Any peer can announce, so a bound is needed. */
const MAX_UNCOVERED = 256
const MAX_EXTENSIONS = 256
const MAX_REGISTRATIONS = 256
/** In a large pool, the first repetition waits this many times the requester's spread. */
const REFRESH_PER_SPREAD = 5

type Release = 'supported' | 'outdated'

/** An offer or a pause notice that a requester has accepted. */
interface Registration {
  readonly requester: NodeId
  /** What the requester was sent. */
  readonly terms: string
  readonly sentAt: Milliseconds
  readonly refreshAfter: Milliseconds
}

/** Receives campaign announcements and makes offers for the campaigns that a consent covers. */
export class OfferService {
  readonly #context: WorkerContext
  /** Requesters that this worker has made an offer to. */
  readonly offeredTo = new Set<NodeId>()
  /** Each requester's latest announcement that no consent covered, oldest first. */
  readonly #uncovered = new BoundedMap<NodeId, { manifest: Manifest; receivedAt: Timestamp }>(MAX_UNCOVERED)
  /** The extension of each covered campaign. It still applies when a later announcement carries only the plain manifest. */
  readonly #extensions = new BoundedMap<CampaignId, SignedManifest>(MAX_EXTENSIONS)
  /** Campaigns with an offer in flight, so that repeated announcements do not duplicate it. */
  readonly #inFlight = new Set<CampaignId>()
  /** The requester of each offer in flight that is still valid. A lease may be refused before the offer's response arrives. */
  readonly #unanswered = new Map<CampaignId, NodeId>()
  readonly #registrations = new BoundedMap<CampaignId, Registration>(MAX_REGISTRATIONS)
  /** The requester of each unanswered offer. Only these may ask for its software claims. */
  readonly #pending: NodeId[] = []
  /** What each requester's response to an offer has shown since it connected. */
  readonly #releases = new Map<NodeId, Release>()
  /** The last campaign skipped because this node cannot make zero-knowledge proofs. Kept to avoid repeating the warning. */
  #unproven: CampaignId | null = null
  readonly #onBeacon: (requester: NodeId) => void
  readonly #introduce: ((requester: NodeId) => Promise<void>) | undefined

  /**
   * @param onBeacon called when a requester announces that it has private work
   * @param introduce awaited before each offer
   */
  constructor(
    context: WorkerContext,
    onBeacon: (requester: NodeId) => void,
    introduce?: (requester: NodeId) => Promise<void>,
  ) {
    this.#introduce = introduce
    this.#context = context
    this.#onBeacon = onBeacon
  }

  /** Serves signed software claims, only to requesters with an unanswered offer (CON-1). Returns a function that unregisters. */
  registerClaimsHandler(): () => void {
    const { mesh, identity, executor, init } = this.#context
    return mesh.handle(COMPUTE_PROTOCOL_IDS.claims, PROTOCOL_LIMITS.claims, async ({ from, body }) => {
      if (!this.#pending.includes(from))
        throw new AskeeError('compute/not-offered', 'nothing is offered to this requester now')
      const { challenge } = decode(body, softwareClaimsRequestSchema, PROTOCOL_LIMITS.claims.maxRequestBytes)
      const { engine, tier } = executor.describe()
      return signSoftwareClaims(identity, { version: init.version, engine, tier, challenge })
    })
  }

  releaseOf(requester: NodeId): Release | undefined {
    return this.#releases.get(requester)
  }

  /** What the requester's latest campaign that no consent covers asks for, if it was announced recently. */
  uncoveredWork(requester: NodeId): WorkRequest | undefined {
    const { clock, init } = this.#context
    const last = this.#uncovered.get(requester)
    if (last === undefined || clock.monotonic() - last.receivedAt >= ANNOUNCEMENT_TTL) return undefined
    // The owner may have consented since.
    if (findCoveringConsent(this.#context, last.manifest)) return undefined
    return toWorkRequest(last.manifest, init.requesterReputation)
  }

  /** Forgets the release of a disconnected peer, which may reconnect with another version. */
  forget(peer: NodeId): void {
    this.#releases.delete(peer)
    this.invalidate(peer)
  }

  /** Makes the next announcement of a requester, or of any, lead to an offer even if nothing in it has changed. */
  invalidate(peer?: NodeId): void {
    for (const [campaign, requester] of this.#unanswered) {
      if (peer === undefined || peer === requester) this.#unanswered.delete(campaign)
    }
    for (const [campaign, { requester }] of this.#registrations) {
      if (peer === undefined || peer === requester) this.#registrations.delete(campaign)
    }
  }

  /** @param spreadOf the maximum delay of an offer to a requester, for a manifest that all its volunteers receive at once */
  onAnnouncement(body: Uint8Array, spreadOf?: (requester: NodeId) => Milliseconds): void {
    const { mesh, clock, logger, leases, isPaused } = this.#context
    let signed: SignedManifest
    try {
      signed = verifyManifest(body)
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'a job announcement was not understood')
      return
    }
    if (signed.base === undefined) signed = this.#extensions.get(signed.id) ?? signed
    const { manifest, id: campaign } = signed
    const { requester, deadline, created } = manifest
    const now = clock.now()
    if (requester === mesh.self || isPastDeadline(manifest, now) || isFromFuture(manifest, now)) return
    if (isBeacon(manifest)) {
      // Only a beacon from gossip counts, or a listing with one would be requested again without end.
      if (spreadOf !== undefined) this.#onBeacon(requester)
      return
    }
    const consent = findCoveringConsent(this.#context, manifest)?.claims.id ?? null
    if (consent !== null && signed.base !== undefined) {
      // The manifest alone may have arrived first.
      if (this.#uncovered.get(requester)?.manifest.created === created) this.#uncovered.delete(requester)
      this.#extensions.set(campaign, signed)
    }
    const spread = spreadOf?.(requester) ?? 0
    if (isPaused()) {
      if (consent !== null) void this.#offer(signed, spread)
      return
    }
    if (consent === null) this.#uncovered.set(requester, { manifest, receivedAt: clock.monotonic() })
    const obstacle = this.#findObstacle(signed)
    if (obstacle && consent !== null) this.#context.onOffer?.({ requester, campaign }, obstacle)
    const capable = obstacle ? 'incapable' : 'capable'
    const effects = leases.step({ type: 'announced', now, campaign, requester, deadline, consent, capable })
    if (effects.some((effect) => effect.type === 'offer')) void this.#offer(signed, spread)
  }

  /** Why this machine cannot compute the campaign's tasks, if it cannot. */
  #findObstacle({ id, manifest }: SignedManifest): AskeeError | undefined {
    const { prover, logger, init } = this.#context
    if (this.releaseOf(manifest.requester) === 'outdated') return outdatedRequesterError()
    if (getRequiredConsentLimits(manifest).memoryBytes > init.memoryBytes)
      return new AskeeError('compute/capability', 'the computer has less memory than a task needs')
    const hindrance = requiresZkProof(manifest) ? prover?.hindrance() : null
    if (hindrance === null) return undefined
    if (this.#unproven !== id) logger.warn({ campaign: id }, `no answers can be proven here: ${hindrance}`)
    this.#unproven = id
    return new AskeeError('proofs/unavailable', `no answers can be proven here: ${hindrance}`)
  }

  async #offer(signed: SignedManifest, spread: Milliseconds): Promise<void> {
    const { clock, timers, random, logger, init, stopping, onOffer } = this.#context
    const adaptive = new AdaptiveTimeout(clock, init.requestTimeout)
    const { requester } = signed.manifest
    const job = { requester, campaign: signed.id }
    if (this.#inFlight.has(signed.id) || this.#isRegistered(signed, spread)) return
    this.#inFlight.add(signed.id)
    this.offeredTo.add(requester)
    try {
      await timers.sleep(random.below(Math.max(1, init.offerJitter, spread)), stopping())
      await this.#introduce?.(requester)
      await retryWhileBusy(this.#context, () =>
        adaptive.run((timeout) => this.#send(signed, timeout, stopping())),
      )
      onOffer?.(job)
    } catch (error) {
      onOffer?.(job, error)
      // The next announcement triggers a retry.
      logger.debug({ campaign: signed.id, error: errorText(error) }, 'the offer was not taken')
      if (!CLOCK_SKEW_CODES.test(String((error as { details?: { code?: unknown } }).details?.code))) return
      logger.warn(
        { requester },
        'no work from this project: its clock and this computer’s differ by more than five minutes',
      )
    } finally {
      this.#inFlight.delete(signed.id)
      this.#unanswered.delete(signed.id)
    }
  }

  /** The parts of an offer that can change while the worker runs. */
  #termsOf({ manifest }: SignedManifest): string {
    const { leases, isPaused } = this.#context
    const covering = findCoveringConsent(this.#context, manifest)
    return [covering?.claims.id, covering?.conduct, countUsableSlots(leases.state), isPaused()].join()
  }

  #isRegistered(signed: SignedManifest, spread: Milliseconds): boolean {
    const known = this.#registrations.get(signed.id)
    if (known === undefined) return false
    const refreshAfter = Math.max(
      known.refreshAfter,
      Math.min(MAX_OFFER_REFRESH, REFRESH_PER_SPREAD * spread),
    )
    return (
      this.#context.clock.monotonic() - known.sentAt < refreshAfter && known.terms === this.#termsOf(signed)
    )
  }

  /** Records an accepted offer or pause notice. */
  #register({ id, manifest: { requester } }: SignedManifest, terms: string): void {
    if (!this.#unanswered.has(id)) return
    const known = this.#registrations.get(id)
    const refreshAfter =
      known?.terms === terms ? Math.min(MAX_OFFER_REFRESH, 2 * known.refreshAfter) : MIN_OFFER_REFRESH
    this.#registrations.set(id, { requester, terms, sentAt: this.#context.clock.monotonic(), refreshAfter })
  }

  async #isOutdated(requester: NodeId, features: readonly string[]): Promise<boolean> {
    if (missingFeatures(BASE_FEATURES, features).length > 0) return true
    if (features.includes(RECENT_RELEASE_FLAG)) return false
    const known = this.releaseOf(requester)
    return known === undefined ? probeIsOutdated(this.#context, requester) : known === 'outdated'
  }

  /** Sends an offer, or a notice if the worker is paused. */
  async #send(signed: SignedManifest, timeout: Milliseconds, signal: AbortSignal): Promise<void> {
    const { mesh, consents, executor, prover, bandwidth, leases, init, isPaused } = this.#context
    const { id: campaign, manifest } = signed
    const { requester } = manifest
    const { memoryBytes } = init
    const request = (protocol: 'paused' | 'offer', body: object) =>
      mesh.request(requester, COMPUTE_PROTOCOL_IDS[protocol], encode(body), { timeout, signal })
    const waiting = findCoveringConsent(this.#context, manifest)
    if (waiting === undefined) return
    const bytes = OFFER_BYTES + waiting.token.length
    await bandwidth.take(waiting.claims.id, bytes, 'message', { signal, within: timeout })
    // CON-1: the consent may have ended during the wait. Then nothing is sent, least of all its token.
    const covering = findCoveringConsent(this.#context, manifest)
    if (covering === undefined) return
    const { token, conduct } = covering
    const terms = this.#termsOf(signed)
    this.#unanswered.set(campaign, requester)
    if (isPaused()) {
      await request('paused', { v: 1, campaign, token })
      this.#register(signed, terms)
      return
    }
    const { engine, tier } = executor.describe()
    const queue = Math.max(1, Math.floor(init.queue * init.share))
    const capabilities = { engine, tier, slots: countUsableSlots(leases.state), queue, memoryBytes }
    this.#pending.push(requester)
    try {
      // A worker without a buffer, such as a tab, downloads nothing in advance.
      const own = PROTOCOL_FEATURES.filter(
        (name) => hasWorkBuffer(init) || (name !== 'work-buffer' && name !== 'prefetch'),
      )
      const canProve = prover?.hindrance() === null
      const features: string[] = own.filter((name) => canProve || name !== FACTORS_PROOF_FEATURE)
      features.push(RECENT_RELEASE_FLAG)
      if (conduct === 'told') features.push(ALLOWS_TRUST_REPORTS_FLAG)
      if (covering.allowsNotices) features.push(ALLOWS_ZONE_NOTICES_FLAG)
      if (isAllowed(consents, { consent: covering.claims.id }, 'job-records'))
        features.push(ALLOWS_RECORDS_FLAG)
      const offer: Offer = { v: 2, campaign, token, capabilities, features }
      const body = await request('offer', offer)
      const response = decode(body, offerResponseSchema, PROTOCOL_LIMITS.offer.maxResponseBytes)
      const isOutdated = await this.#isOutdated(requester, response.features)
      this.#releases.set(requester, isOutdated ? 'outdated' : 'supported')
      if (isOutdated) throw outdatedRequesterError()
      this.#register(signed, terms)
    } finally {
      this.#pending.splice(this.#pending.indexOf(requester), 1)
    }
  }
}
