import { isFromFuture, isPastDeadline, verifyManifest } from '@askee/compute-protocol/manifest'
import { PREFETCH_NOTICE_PERIOD, prefetchNoticeSchema } from '@askee/compute-protocol/messages'
import { COMPUTE_PROTOCOL_IDS, PROTOCOL_LIMITS } from '@askee/compute-protocol/names'
import {
  AskeeError,
  BoundedMap,
  type CampaignId,
  decode,
  encode,
  errorCode,
  errorText,
  type Milliseconds,
  type NodeId,
} from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { consentRefusal } from '../limits/consent-admission.ts'
import type { ModuleCache } from './module-cache.ts'
import type { SharedImageCache } from './shared-images.ts'

/** A download outlasts one lost notice. */
const NOTICE_LIFETIME: Milliseconds = 2.5 * PREFETCH_NOTICE_PERIOD
const MAX_FINISHED = 64
/** Each piece adds this multiple of the time that it took to the download's rest, up to `max`. */
const REST = { factor: 2, max: 30 * SECOND, checkPeriod: SECOND } as const

type Context = WorkerContext & { readonly modules: ModuleCache; readonly images: SharedImageCache }

interface Download {
  readonly permit: Permit
  readonly abort: AbortController
  readonly done: Promise<void>
  expires: Milliseconds
}

/**
 * Downloads a campaign's program and shared data while this node waits for its first task, for as long as the requester asks for
 * it. It uses the same caches and limits as a task, so a task that arrives joins the download.
 */
export class CampaignPrefetcher {
  readonly #context: Context
  /** The downloads that are complete, or that failed for a reason that a task would meet again and report. */
  readonly #finished = new BoundedMap<string, true>(MAX_FINISHED)
  #download: Download | null = null

  constructor(context: Context) {
    this.#context = context
  }

  /** Handles requesters' notices until the returned function is called. */
  open(offeredTo: ReadonlySet<NodeId>): () => void {
    const { mesh, bandwidth } = this.#context
    const limits = PROTOCOL_LIMITS.prefetch
    return mesh.handle(COMPUTE_PROTOCOL_IDS.prefetch, limits, async ({ from, body }) => {
      if (!offeredTo.has(from))
        throw new AskeeError('compute/not-offered', 'nothing was offered to this requester')
      bandwidth.received(from, undefined, body.byteLength)
      const notice = decode(body, prefetchNoticeSchema, limits.maxRequestBytes)
      const { id: campaign, manifest } = verifyManifest(notice.manifest)
      if (manifest.requester !== from)
        throw new AskeeError('compute/not-requester', 'the job belongs to another requester')
      this.#onNotice({
        consent: notice.consent,
        campaign,
        manifest,
        throttle: this.#createThrottle(campaign),
      })
      return encode({})
    })
  }

  /** Aborts the download if it is no longer wanted or allowed. The next one continues where it stopped. */
  update(): void {
    if (this.#download === null) return
    const { permit, expires, abort } = this.#download
    if (this.#context.clock.monotonic() >= expires || !this.#mayFetch(permit))
      abort.abort(new AskeeError('compute/dropped', 'the prefetch has ended'))
  }

  /** Resolves when the current download has ended, if it is under one of these consents (by default any). */
  async idle(consents?: readonly string[]): Promise<void> {
    if (this.#download !== null && (consents?.includes(this.#download.permit.consent) ?? true))
      await this.#download.done
  }

  #onNotice(permit: Permit): void {
    const expires = this.#context.clock.monotonic() + NOTICE_LIFETIME
    if (this.#download?.permit.campaign === permit.campaign) this.#download.expires = expires
    if (this.#download !== null || this.#finished.has(keyOf(permit)) || !this.#mayFetch(permit)) return
    const abort = new AbortController()
    const done = this.#fetch(permit, abort.signal).then(() => {
      this.#download = null
    })
    this.#download = { permit, abort, done, expires }
  }

  /** Whether this node would accept a task of the campaign, and has no other campaign's, which needs the bandwidth and the disk. */
  #mayFetch({ consent, campaign, manifest }: Permit): boolean {
    const { clock, leases, isPaused, isAwaitingWitness } = this.#context
    const now = clock.now()
    if (isPaused() || isAwaitingWitness?.() || isFromFuture(manifest, now) || isPastDeadline(manifest, now))
      return false
    const isFree = leases.state.live.values().every((lease) => lease.campaign === campaign)
    return isFree && consentRefusal(this.#context, manifest, consent) === null
  }

  /**
   * Leaves most of a slow requester's uplink to the volunteers that have tasks. On a fast one, the rests are shorter than the waits
   * for the consent's bandwidth. A task that joins the download ends them.
   */
  #createThrottle(campaign: CampaignId): NonNullable<Permit['throttle']> {
    const { clock, timers, leases } = this.#context
    const hasTask = (): boolean => leases.state.live.values().some((lease) => lease.campaign === campaign)
    let restUntil = 0
    return async (signal) => {
      while (clock.monotonic() < restUntil && !hasTask())
        await timers.sleep(Math.min(REST.checkPeriod, restUntil - clock.monotonic()), signal)
      const started = clock.monotonic()
      return () => {
        const now = clock.monotonic()
        restUntil = Math.min(now + REST.max, Math.max(restUntil, now) + REST.factor * (now - started))
      }
    }
  }

  /** Never rejects: a task fetches what is missing. */
  async #fetch(permit: Permit, signal: AbortSignal): Promise<void> {
    const { modules, images, logger } = this.#context
    try {
      await modules.get(permit, signal)
      await images.use(permit, signal, async () => {})
    } catch (error) {
      logger.debug({ campaign: permit.campaign, error: errorText(error) }, 'a job’s data was not prefetched')
      if (signal.aborted || errorCode(error)?.startsWith('mesh/')) return
    }
    this.#finished.set(keyOf(permit), true)
  }
}

function keyOf({ consent, campaign }: Permit): string {
  return `${consent}/${campaign}`
}
