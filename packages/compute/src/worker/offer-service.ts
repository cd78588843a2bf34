import {
  BoundedMap,
  type CampaignId,
  type Clock,
  errorText,
  type Logger,
  type Mesh,
  type NodeId,
  type Random,
  type Timers,
  type Timestamp,
} from '@askee/core'
import { FACTORS_PROOF_FEATURE, type Prover } from '@askee/proofs'
import type { Executor } from '@askee/sandbox'
import { PROTOCOL_FEATURES, type ProtocolFeature } from '../protocol/features.ts'
import {
  isFromFuture,
  isPastDeadline,
  type Manifest,
  requiresZkProof,
  type SignedManifest,
  verifyManifest,
} from '../protocol/manifest.ts'
import { getRequiredConsentLimits } from '../protocol/task-limits.ts'
import type { ConsentCoverageChecker } from './consent-admission.ts'
import type { ConsentBandwidthLimiter } from './consent-bandwidth.ts'
import type { WorkerEffect, WorkerEvent } from './events.ts'
import type { WorkerInit } from './init.ts'
import { OfferSender } from './offer-sender.ts'

export interface OfferServiceComponents {
  readonly mesh: Mesh
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly logger: Logger
  readonly executor: Executor
  readonly prover?: Pick<Prover, 'hindrance'>
  readonly consents: ConsentCoverageChecker
  readonly bandwidth: ConsentBandwidthLimiter
  /** Applies an event to the worker's state machine. */
  readonly step: (event: WorkerEvent) => readonly WorkerEffect[]
  /** Called just before an offer is sent to a requester. */
  readonly onOffer: (requester: SignedManifest['manifest']['requester']) => void
  readonly stopping: () => AbortSignal
  readonly slots: () => number
  /** Whether the governor currently allows no new work. */
  readonly isPaused: () => boolean
}

type OfferServiceInit = Pick<
  Required<WorkerInit>,
  'queue' | 'share' | 'memoryBytes' | 'offerJitter' | 'requestTimeout'
>

/** Approximate size of an offer and its response, without the token. */
const OFFER_BYTES = 1024

/** Error codes of a session that was refused because of clock skew. */
const CLOCK_SKEW_CODES = /^(?:envelope|session)\/(?:future|stale)$/

/** How long an announcement counts as recent. A campaign that needs volunteers is announced at least once a minute. */
const ANNOUNCEMENT_TTL_MS = 150_000
/** Maximum number of cached announcements that no consent covers. Any peer can announce, so a bound is needed. */
const MAX_UNCOVERED = 256
const MAX_EXTENSIONS = 256

/** Receives campaign announcements and makes offers for the campaigns that a consent covers. */
export class OfferService {
  readonly #components: OfferServiceComponents
  readonly #init: OfferServiceInit
  readonly #sender: OfferSender
  /** Each requester's latest announcement that no consent covered, oldest first. */
  readonly #uncovered = new BoundedMap<
    NodeId,
    { readonly manifest: Manifest; readonly receivedAt: Timestamp }
  >(MAX_UNCOVERED)

  /**
   * The manifest extension of each campaign that a consent covers. The extension is remembered because it still applies when a
   * later announcement carries only the plain manifest.
   */
  readonly #extensions = new BoundedMap<CampaignId, SignedManifest>(MAX_EXTENSIONS)

  /** Campaigns with an offer in flight, so that repeated announcements do not duplicate it. */
  readonly #inFlight = new Set<CampaignId>()

  /** The last campaign skipped because this node cannot make zero-knowledge proofs. Kept to avoid repeating the warning. */
  #unproven: CampaignId | null = null

  constructor(components: OfferServiceComponents, init: OfferServiceInit) {
    this.#components = components
    this.#init = init
    const { mesh, prover } = components
    this.#sender = new OfferSender(mesh, () =>
      prover?.hindrance() === null
        ? PROTOCOL_FEATURES
        : PROTOCOL_FEATURES.filter((feature) => feature !== FACTORS_PROOF_FEATURE),
    )
  }

  /** Whether an offer to this requester is awaiting its response. */
  isOffering(requester: NodeId): boolean {
    return this.#sender.isOffering(requester)
  }

  supports(requester: NodeId, feature: ProtocolFeature): boolean {
    return this.#sender.supports(requester, feature)
  }

  /** Whether the requester recently announced a campaign that no consent covers. */
  hasUncovered(requester: NodeId): boolean {
    const { clock, consents } = this.#components
    const last = this.#uncovered.get(requester)
    if (last === undefined || clock.monotonic() - last.receivedAt >= ANNOUNCEMENT_TTL_MS) return false
    // The owner may have consented since.
    return consents.covering(last.manifest) === undefined
  }

  /** Forgets the features of a peer that disconnected. */
  forget(peer: NodeId): void {
    this.#sender.forget(peer)
  }

  onAnnouncement(body: Uint8Array): void {
    const { mesh, clock, consents, logger, step } = this.#components
    let signed: SignedManifest
    try {
      signed = verifyManifest(body)
    } catch (error) {
      logger.debug({ error: errorText(error) }, 'a campaign announcement was not understood')
      return
    }
    if (signed.base === undefined) signed = this.#extensions.get(signed.id) ?? signed
    const { manifest, id: campaign } = signed
    const now = clock.now()
    if (manifest.requester === mesh.self || isPastDeadline(manifest, now) || isFromFuture(manifest, now))
      return
    const covering = consents.covering(manifest)
    if (covering !== undefined && signed.base !== undefined) this.#rememberExtension(signed)
    if (this.#components.isPaused()) {
      const takesNotice = signed.base !== undefined || this.supports(manifest.requester, 'long-tasks')
      if (covering !== undefined && takesNotice) void this.#offer(signed)
      return
    }
    if (covering === undefined) this.#rememberUncovered(manifest)
    const effects = step({
      type: 'announced',
      now,
      campaign,
      requester: manifest.requester,
      deadline: manifest.deadline,
      consent: covering?.claims.id ?? null,
      capable: this.#isCapable(signed) ? 'capable' : 'incapable',
    })
    if (effects.some((effect) => effect.type === 'offer')) {
      void this.#offer(signed)
    }
  }

  #isCapable({ id, manifest }: SignedManifest): boolean {
    if (getRequiredConsentLimits(manifest).memoryBytes > this.#init.memoryBytes) return false
    const { prover, logger } = this.#components
    const hindrance = requiresZkProof(manifest) ? prover?.hindrance() : null
    if (hindrance === null) return true
    if (this.#unproven !== id) logger.warn({ campaign: id }, `no answers can be proven here: ${hindrance}`)
    this.#unproven = id
    return false
  }

  #rememberExtension(signed: SignedManifest): void {
    const { requester, created } = signed.manifest
    // The manifest alone may have arrived first.
    if (this.#uncovered.get(requester)?.manifest.created === created) this.#uncovered.delete(requester)
    this.#extensions.set(signed.id, signed)
  }

  #rememberUncovered(manifest: Manifest): void {
    this.#uncovered.set(manifest.requester, { manifest, receivedAt: this.#components.clock.monotonic() })
  }

  async #offer(signed: SignedManifest): Promise<void> {
    const { timers, random, logger, onOffer, stopping } = this.#components
    const { requester } = signed.manifest
    if (this.#inFlight.has(signed.id)) return
    this.#inFlight.add(signed.id)
    onOffer(requester)
    try {
      await timers.sleep(random.below(Math.max(1, this.#init.offerJitter)), stopping())
      // An older requester gets the offer again in the older format.
      while ((await this.#send(signed, stopping())) === 'unknown');
    } catch (error) {
      // The next announcement triggers a retry.
      logger.debug({ campaign: signed.id, error: errorText(error) }, 'the offer was not taken')
      if (!CLOCK_SKEW_CODES.test(String((error as { details?: { code?: unknown } }).details?.code))) return
      logger.warn(
        { requester },
        'no work from this node: its clock and this machine’s differ by more than five minutes',
      )
    } finally {
      this.#inFlight.delete(signed.id)
    }
  }

  async #send(
    { id: campaign, manifest, base }: SignedManifest,
    signal: AbortSignal,
  ): Promise<'over' | 'unknown'> {
    const { executor, consents, bandwidth, slots } = this.#components
    const { memoryBytes, requestTimeout: timeout } = this.#init
    const waiting = consents.covering(manifest)
    if (waiting === undefined) return 'over'
    const bytes = OFFER_BYTES + waiting.token.length
    await bandwidth.take(waiting.claims.id, bytes, 'message', { signal, within: timeout })
    // CON-1: the consent may have ended during the wait. Then nothing is sent, least of all its token.
    const covering = consents.covering(manifest)
    if (covering === undefined) return 'over'
    if (this.#components.isPaused()) {
      if (base === undefined && !this.supports(manifest.requester, 'long-tasks')) return 'over'
      await this.#sender.sendPaused(
        manifest.requester,
        { campaign, token: covering.token },
        { timeout, signal },
      )
      return 'over'
    }
    const { engine, tier } = executor.describe()
    const queue = Math.max(1, Math.floor(this.#init.queue * this.#init.share))
    const capabilities = { engine, tier, slots: slots(), queue, memoryBytes }
    const offer = { campaign, token: covering.token, capabilities }
    return await this.#sender.send(manifest.requester, offer, covering.conduct, { timeout, signal })
  }
}
