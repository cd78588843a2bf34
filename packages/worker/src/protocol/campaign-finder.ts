import { AdaptiveTimeout } from '@askee/compute-protocol/adaptive-timeout'
import {
  type AdmissionStatus,
  type Application,
  applicationResponseSchema,
  type InheritedTotals,
  invitationKeyOf,
  MAX_PRESENTED_INVITATIONS,
  proveInvitation,
  type Standing,
} from '@askee/compute-protocol/admission'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import { refusalCodeOf } from '@askee/compute-protocol/refusal'
import { decode, encode, errorText, ListenerSet, type Milliseconds, type NodeId } from '@askee/core'
import { MINUTE } from '@askee/core/units'
import type { z } from 'zod'
import type { WorkerCredentials } from '../components.ts'
import type { WorkerContext } from '../context.ts'
import { CREDENTIALS_CHECK_PERIOD, MAX_LISTING_REFRESH, MIN_LISTING_REFRESH } from '../timing.ts'
import { outdatedRequesterError, probeIsOutdated } from './requester-release.ts'
import { retryWhileBusy } from './retry.ts'

/** Further requests wait for the next poll, to stay within the requester's rate limit. */
const MAX_REQUESTS_PER_POLL = 4
/** A requester without the protocol is starting or outdated. It penalizes each request, so it is asked rarely. */
const UNSUPPORTED_RETRY_DELAY: Milliseconds = 5000
/** A larger step of the clock makes this node ask its requesters again. */
const MAX_CLOCK_STEP: Milliseconds = MINUTE

interface Listing {
  /** The time over which the requester wants offers to be spread. */
  readonly spread: Milliseconds
  readonly status: AdmissionStatus
  readonly standing: Standing
  /** The application that the requester answered, as JSON. */
  readonly presented: string
  readonly refreshAfter: Milliseconds
  /** On the monotonic clock. */
  refreshAt: Milliseconds
}

type Response = z.output<typeof applicationResponseSchema>

/** When to repeat a failed request, on the monotonic clock, and the delay that led to that time. */
interface Retry {
  at: Milliseconds
  readonly delay: Milliseconds
  /** Whether the requester could not store the application, as with a full disk. */
  readonly isUnstored: boolean
  /** Whether its release is unsupported. It is probed only once, because it penalizes that request too. */
  readonly isOutdated: boolean
}

/**
 * Presents this node's credentials to each connected requester that holds a consent, and asks for the campaigns that admit it.
 * A volunteer thus gets work without an announcement to all the others, and private work, which is never announced.
 */
export class CampaignFinder {
  readonly inherited = new ListenerSet<[requester: NodeId, totals: InheritedTotals]>()
  /** Emits the manifests that a requester has listed for this node. */
  readonly listings = new ListenerSet<[requester: NodeId, manifests: readonly Uint8Array[]]>()
  readonly #context: WorkerContext
  readonly #onManifest: (manifest: Uint8Array) => void
  /** Peers that are to be asked. Any connected peer may be granted a consent later. */
  readonly #unasked = new Set<NodeId>()
  /** Peers with a request in flight, and its end. */
  readonly #asking = new Map<NodeId, Promise<void>>()
  /** How often each peer was asked since the last poll. */
  readonly #recent = new Map<NodeId, number>()
  /** Connected peers that have responded. */
  readonly #listed = new Map<NodeId, Listing>()
  /** Requesters that have ever responded. If one of them lacks the protocol, it is still starting. */
  readonly #capable = new Set<NodeId>()
  readonly #retries = new Map<NodeId, Retry>()
  #credentialsCheckedAt = Number.NEGATIVE_INFINITY
  /** The difference between the wall clock and the monotonic clock at the last poll. */
  #clockOffset: Milliseconds | undefined

  constructor(context: WorkerContext, onManifest: (manifest: Uint8Array) => void) {
    this.#context = context
    this.#onManifest = onManifest
  }

  /** Call it also if the peer may have restarted. It then no longer knows this node's application. */
  connected(peer: NodeId): void {
    this.#unasked.add(peer)
  }

  disconnected(peer: NodeId): void {
    for (const peers of [this.#unasked, this.#listed, this.#retries]) peers.delete(peer)
  }

  /** Makes the next `poll` ask the requesters again. Those that have never responded are left out: they may penalize the request. */
  repeat(): void {
    for (const peer of [...this.#listed.keys(), ...this.#retries.keys()])
      if (this.#capable.has(peer)) this.#unasked.add(peer)
  }

  /** Makes the next `poll` ask one requester again, if it is connected and has responded before. */
  relist(requester: NodeId): void {
    if (this.#listed.has(requester)) this.#unasked.add(requester)
  }

  /** Asks a requester soon, because it has private work or has changed whom it admits. It is dialed if necessary. */
  refresh(requester: NodeId): void {
    const { hasLiveConsent, clock, random } = this.#context
    if (!hasLiveConsent?.(requester)) return
    const listing = this.#listed.get(requester)
    if (listing !== undefined && listing.spread > 0)
      listing.refreshAt = Math.min(listing.refreshAt, clock.monotonic() + random.below(listing.spread))
    else if (this.#recent.get(requester) === MAX_REQUESTS_PER_POLL || this.#asking.has(requester))
      this.#unasked.add(requester)
    else void this.#ask(requester)
  }

  /**
   * Makes the first application to a connected requester now, if it is still due and presents a personality. An open project would
   * take an earlier offer of a restored machine for a newcomer's. Never rejects.
   */
  async introduce(requester: NodeId): Promise<void> {
    const retry = this.#retries.get(requester)
    if (this.#capable.has(requester) || retry?.isUnstored === false) return
    const { credentials, hasLiveConsent } = this.#context
    if (!hasLiveConsent?.(requester) || !credentials?.(requester).personality) return
    if (this.#asking.has(requester)) await this.#asking.get(requester)
    else if (retry || this.#unasked.has(requester)) await this.#ask(requester)
  }

  spreadOf(requester: NodeId): Milliseconds {
    return this.#listed.get(requester)?.spread ?? 0
  }

  /** The requester's answer to this node's current credentials, if it has given one. */
  answerOf(requester: NodeId): Pick<Listing, 'status' | 'standing'> | undefined {
    const listing = this.#listed.get(requester)
    return listing === undefined || this.#isOutdated(requester, listing) ? undefined : listing
  }

  /** Whether the requester's last answer admitted this node. Unlike `answerOf`, it does not read the credentials from disk. */
  wasAdmitted(requester: NodeId): boolean {
    return this.#listed.get(requester)?.standing.status === 'admitted'
  }

  poll(): void {
    const { hasLiveConsent, clock } = this.#context
    const now = clock.monotonic()
    const clockOffset = clock.now() - now
    // With a wrong clock, announcements are ignored without an error. Only a request reveals it, or that it was corrected.
    if (Math.abs(clockOffset - (this.#clockOffset ?? clockOffset)) > MAX_CLOCK_STEP) this.repeat()
    this.#clockOffset = clockOffset
    const checksCredentials = now - this.#credentialsCheckedAt >= CREDENTIALS_CHECK_PERIOD
    if (checksCredentials) this.#credentialsCheckedAt = now
    this.#recent.clear()
    for (const [peer, listing] of this.#listed) {
      // The requester learns of a new consent from the next application, which waits until there is one.
      if (!hasLiveConsent?.(peer)) this.#unasked.add(peer)
      const isStale = checksCredentials && (this.#isOutdated(peer, listing) || this.#hasEnded(listing))
      if (now < listing.refreshAt && !isStale) continue
      listing.refreshAt = now + MAX_LISTING_REFRESH
      this.#unasked.add(peer)
    }
    for (const [peer, retry] of this.#retries) {
      if (now < retry.at) continue
      retry.at = Number.POSITIVE_INFINITY
      this.#unasked.add(peer)
    }
    for (const peer of this.#unasked)
      if (!this.#asking.has(peer) && hasLiveConsent?.(peer)) void this.#ask(peer)
  }

  #isOutdated(requester: NodeId, { presented }: Listing): boolean {
    return presented !== JSON.stringify(this.#applicationTo(requester))
  }

  #hasEnded({ standing: { until } }: Listing): boolean {
    return until !== null && until <= this.#context.clock.now()
  }

  #applicationTo(requester: NodeId): Application {
    const { credentials, identity } = this.#context
    const presented: Partial<WorkerCredentials> = credentials?.(requester) ?? {}
    const { name = null, secrets = [], certificate = null, personality = null } = presented
    const { instance = '', isStopped = false } = presented.health ?? {}
    const invitations = secrets.slice(-MAX_PRESENTED_INVITATIONS).map((secret) => ({
      key: invitationKeyOf(secret),
      proof: proveInvitation(secret, requester, identity.id),
    }))
    return { v: 3, name, invitations, certificate, personality, instance, isStopped }
  }

  /** Never rejects. */
  async #ask(peer: NodeId): Promise<void> {
    const { mesh, clock, logger, init, hasLiveConsent, onOffer } = this.#context
    const adaptive = new AdaptiveTimeout(clock, init.requestTimeout)
    this.#unasked.delete(peer)
    const { promise: ended, resolve: end } = Promise.withResolvers<void>()
    this.#asking.set(peer, ended)
    this.#recent.set(peer, (this.#recent.get(peer) ?? 0) + 1)
    let isRetry = false
    try {
      await retryWhileBusy(this.#context, async () => {
        if (!hasLiveConsent?.(peer) || (isRetry && !mesh.isConnected(peer))) return
        isRetry = true
        const application = this.#applicationTo(peer)
        const response = await adaptive.run((timeout) => this.#request(peer, application, timeout))
        this.#record(peer, application, response)
        this.listings.emit(peer, response.manifests)
        for (const manifest of response.manifests) this.#onManifest(manifest)
      })
      onOffer?.({ requester: peer })
    } catch (error) {
      const isUnsupported = !this.#capable.has(peer) && refusalCodeOf(error) === 'mesh/unsupported-protocol'
      const isOutdated =
        isUnsupported && (this.#retries.get(peer)?.isOutdated || (await probeIsOutdated(this.#context, peer)))
      onOffer?.({ requester: peer }, isOutdated ? outdatedRequesterError() : error)
      // Without an application, the requester would never notify this node of its standing.
      if (mesh.isConnected(peer)) {
        const last =
          this.#retries.get(peer)?.delay ?? (isUnsupported ? UNSUPPORTED_RETRY_DELAY : init.retryDelay)
        const isUnstored = refusalCodeOf(error) === 'compute/journal'
        const delay = Math.min(isUnstored ? MINUTE : MAX_LISTING_REFRESH, 2 * last)
        this.#retries.set(peer, { at: clock.monotonic() + delay, delay, isUnstored, isOutdated })
      }
      logger.debug({ peer, error: errorText(error) }, 'the jobs of a requester were not listed')
    } finally {
      this.#asking.delete(peer)
      end()
    }
  }

  async #request(peer: NodeId, application: Application, timeout: Milliseconds): Promise<Response> {
    const { mesh, stopping } = this.#context
    const { maxResponseBytes } = PROTOCOL_LIMITS.applyForStanding
    const options = { signal: stopping(), maxResponseBytes, timeout }
    const bytes = await mesh.request(
      peer,
      COMPUTE_PROTOCOL_IDS.applyForStanding,
      encode(application),
      options,
    )
    return decode(bytes, applicationResponseSchema, maxResponseBytes)
  }

  #record(peer: NodeId, application: Application, response: Response): void {
    const { spread, status, standing, inherited } = response
    this.#capable.add(peer)
    this.#retries.delete(peer)
    const last = this.#listed.get(peer)
    const refreshAfter = last ? Math.min(MAX_LISTING_REFRESH, 2 * last.refreshAfter) : MIN_LISTING_REFRESH
    // A large pool's announcements are rare, and a refused node may miss the notice of its admission.
    const isRefreshed = spread > 0 || standing.status !== 'admitted'
    const refreshAt = isRefreshed ? this.#context.clock.monotonic() + refreshAfter : Number.POSITIVE_INFINITY
    this.#listed.set(peer, {
      spread,
      status,
      standing,
      presented: JSON.stringify(application),
      refreshAfter,
      refreshAt,
    })
    if (inherited) this.inherited.emit(peer, inherited)
  }
}
