import { MAX_SOURCES_PER_RESPONSE } from '@askee/compute-protocol/image-sources'
import { IMAGE_CHUNK_BYTES } from '@askee/compute-protocol/shared-image'
import { AskeeError, errorText, type Milliseconds, type NodeId } from '@askee/core'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import {
  FORWARDED_CHUNK_TIMEOUT,
  PEER_CHUNK_TIMEOUT,
  SLOW_CHUNK,
  SOURCE_LOOKUP_PERIOD,
  SOURCE_POLL_PERIOD,
  SWARM_STALL_TIMEOUT,
  TARGET_CHUNK_LATENCY,
} from '../timing.ts'
import type { ImageSourcesResponse, ImageSwarm } from './image-swarm.ts'

export type ImageContext = WorkerContext & { readonly swarm: ImageSwarm }

export interface ImageDownloadInit {
  readonly permit: Permit
  /** Indexes of the chunks to download. */
  readonly missing: readonly number[]
  /** Downloads, verifies and stores one chunk. */
  fetch(index: number, from: NodeId, signal: AbortSignal): Promise<void>
}

/** Maximum concurrent chunk requests to the requester. */
const REQUESTER_REQUESTS = 8
const PEER_REQUESTS = 4
/** A source whose offer is not used up is polled only this rarely, to renew the access to its chunks. */
const POLLS_PER_RENEWAL = 20
/** After this many sources have failed in a row, the node assumes that it cannot reach other volunteers. */
const MAX_FAILURES = 8

/**
 * Downloads an image's chunks from the requester and from other volunteers.
 *
 * The requester makes a few volunteers seeds. A seed asks it mainly for chunks that no volunteer has, in random order, so that
 * seeds have different chunks to exchange. It always has one request to the requester in flight, so that slow volunteers cannot
 * stall it. Any other volunteer downloads from a few sources, and acts as a seed only while none of them delivers.
 */
export class ImageDownload {
  readonly #context: ImageContext
  readonly #init: ImageDownloadInit
  /** Chunks that are neither stored nor being fetched. */
  readonly #wanted: Set<number>
  /** A stack of the chunks that each volunteer offers. It may contain chunks that are no longer needed. */
  readonly #offers = new Map<NodeId, number[]>()
  #rare: number[]
  /** The volunteers that are polled for their chunks. */
  readonly #sources = new Set<NodeId>()
  readonly #banned = new Set<NodeId>()
  /** The volunteers that are sending a chunk. */
  readonly #sending = new Set<NodeId>()
  /** The volunteers whose last chunk arrived quickly. Concurrent chunks from any other would time out together. */
  readonly #quick = new Set<NodeId>()
  #isSeed = false
  /** Whether the requester is used because no source delivers. */
  #isStalled = false
  /** How many sources, or attempts to find one, have failed since a volunteer last delivered. */
  #failures = 0
  #deliveredAt: Milliseconds
  readonly #running = new Set<Promise<void>>()
  readonly #requests = { requester: 0, peers: 0 }
  #window = 1
  readonly #over = new AbortController()
  readonly #done = Promise.withResolvers<void>()

  constructor(context: ImageContext, init: ImageDownloadInit) {
    this.#context = context
    this.#init = init
    this.#deliveredAt = context.clock.monotonic()
    const keyed = init.missing.map((index) => ({ index, key: context.random.below(2 ** 30) }))
    this.#rare = keyed.sort((a, b) => a.key - b.key).map(({ index }) => index)
    this.#wanted = new Set(this.#rare)
  }

  /**
   * Downloads all missing chunks, and settles once no request is in flight.
   * @throws the error of a failed fetch from the requester, or the signal's reason
   */
  async run(signal: AbortSignal): Promise<void> {
    signal.throwIfAborted()
    const abort = (): void => this.#done.reject(signal.reason)
    signal.addEventListener('abort', abort, { once: true })
    void this.#poll(signal).catch(() => undefined)
    this.#dispatch()
    try {
      await this.#done.promise
      // The requester recommends the volunteers with the most chunks.
      if (this.#init.missing.length > 0)
        void this.#context.swarm.sources(this.#init.permit, 0, signal).catch(() => undefined)
    } finally {
      signal.removeEventListener('abort', abort)
      this.#over.abort(new AskeeError('compute/dropped', 'the download has ended'))
      await Promise.all(this.#running)
    }
  }

  #dispatch(): void {
    if (this.#over.signal.aborted) return
    const requests = this.#requests
    for (const [peer, offered] of [...this.#offers]) {
      // A source that serves several volunteers gets one request at a time from each.
      const share =
        this.#isSeed && this.#quick.has(peer)
          ? Math.ceil(PEER_REQUESTS / this.#offers.size)
          : Number(!this.#sending.has(peer))
      for (let i = 0; i < share && requests.peers < PEER_REQUESTS; i++) {
        const index = this.#take(offered)
        this.#offers.delete(peer)
        if (index === undefined) break
        // Moved to the end, so that the volunteers take turns.
        this.#offers.set(peer, offered)
        this.#start('peers', this.#fromPeer(index, peer))
      }
    }
    while ((this.#isSeed || this.#isStalled) && requests.requester < this.#window) {
      const index = this.#take(this.#rare) ?? (requests.requester === 0 ? this.#takeAny() : undefined)
      if (index === undefined) break
      this.#start('requester', this.#fromRequester(index))
    }
    if (this.#running.size === 0 && this.#wanted.size === 0) this.#done.resolve()
  }

  #take(stack: number[]): number | undefined {
    for (let index = stack.pop(); index !== undefined; index = stack.pop()) {
      if (this.#wanted.delete(index)) return index
    }
    return undefined
  }

  #takeAny(): number | undefined {
    const [index] = this.#wanted
    return index === undefined ? undefined : this.#take([index])
  }

  #start(kind: 'requester' | 'peers', request: Promise<void>): void {
    this.#requests[kind]++
    const running = request.then(() => {
      this.#requests[kind]--
      this.#running.delete(running)
      this.#dispatch()
    }, this.#done.reject)
    this.#running.add(running)
  }

  async #fromRequester(index: number): Promise<void> {
    const { clock } = this.#context
    const started = clock.monotonic()
    await this.#init.fetch(index, this.#init.permit.manifest.requester, this.#over.signal)
    const change = clock.monotonic() - started < TARGET_CHUNK_LATENCY ? 1 : -1
    this.#window = Math.max(1, Math.min(REQUESTER_REQUESTS, this.#window + change))
  }

  /** Downloads a chunk from another volunteer. Never rejects: on failure the chunk is wanted again. A slow source counts as failed. */
  async #fromPeer(index: number, peer: NodeId): Promise<void> {
    const late = new AbortController()
    const { clock, timers } = this.#context
    const cancel = timers.after(this.#isSeed ? PEER_CHUNK_TIMEOUT : FORWARDED_CHUNK_TIMEOUT, () =>
      late.abort(),
    )
    const started = clock.monotonic()
    this.#sending.add(peer)
    try {
      await this.#init.fetch(index, peer, AbortSignal.any([this.#over.signal, late.signal]))
      const elapsed = clock.monotonic() - started
      this.#quick[elapsed < PEER_CHUNK_TIMEOUT / PEER_REQUESTS ? 'add' : 'delete'](peer)
      if (this.#isTooSlow(elapsed)) return this.#drop(peer)
      this.#deliveredAt = clock.monotonic()
      this.#failures = 0
      this.#isStalled = false
    } catch (error) {
      this.#context.logger.debug({ peer, error: errorText(error) }, 'a volunteer did not send shared data')
      this.#banned.add(peer)
      this.#drop(peer)
      this.#wanted.add(index)
      this.#rare.push(index)
    } finally {
      cancel()
      this.#sending.delete(peer)
    }
  }

  #isTooSlow(elapsed: Milliseconds): boolean {
    const bytesPerSecond = this.#context.consents.limitsOf(this.#init.permit.consent)?.bytesPerSecond ?? 0
    const allowedChunks = (elapsed / 1000) * (bytesPerSecond / IMAGE_CHUNK_BYTES)
    return elapsed > SLOW_CHUNK.time && allowedChunks > SLOW_CHUNK.factor
  }

  #drop(peer: NodeId): void {
    if (this.#sources.delete(peer)) this.#failures++
    this.#offers.delete(peer)
  }

  /**
   * Polls for other volunteers and their chunks until the download ends. Failed requests are ignored.
   * @param signal aborts the request for other volunteers. That request also registers this node as a source, so the signal must
   *   not fire just because the download has ended.
   */
  async #poll(signal: AbortSignal): Promise<void> {
    const { swarm, clock, timers, random } = this.#context
    const stallTimeout = SWARM_STALL_TIMEOUT + random.below(SWARM_STALL_TIMEOUT)
    let found: ImageSourcesResponse | undefined
    let lookedUp = Number.NEGATIVE_INFINITY
    const asking = new Set<NodeId>()
    for (let poll = 0; ; poll++) {
      const isAlone = this.#failures >= MAX_FAILURES
      const isEager = this.#isSeed || (!isAlone && this.#sources.size < MAX_SOURCES_PER_RESPONSE)
      const period = isEager ? SOURCE_LOOKUP_PERIOD.short : SOURCE_LOOKUP_PERIOD.long
      if (clock.monotonic() - lookedUp >= period || (poll === 1 && isEager)) {
        lookedUp = clock.monotonic()
        const missing = this.#wanted.size + this.#running.size
        found = await swarm.sources(this.#init.permit, missing, signal).catch(() => found)
        this.#adopt(found)
      }
      this.#over.signal.throwIfAborted()
      const isOverdue = clock.monotonic() - this.#deliveredAt >= stallTimeout
      if (isOverdue && this.#sending.size === 0) {
        // The sources may be waiting too, or withhold their chunks.
        this.#sources.clear()
        this.#deliveredAt = clock.monotonic()
      }
      this.#isStalled ||= this.#failures >= MAX_FAILURES || isOverdue
      this.#dispatch()
      for (const peer of this.#sources) {
        const isStocked = !this.#isSeed && this.#offers.has(peer) && poll % POLLS_PER_RENEWAL !== 0
        if (found === undefined || asking.has(peer) || isStocked) continue
        asking.add(peer)
        void this.#ask(peer, found.ticket).finally(() => asking.delete(peer))
      }
      await timers.sleep(SOURCE_POLL_PERIOD, this.#over.signal)
    }
  }

  /** Fills vacancies among the sources. Working ones are not replaced, because each needs a connection. */
  #adopt(found: ImageSourcesResponse | undefined): void {
    this.#isSeed = found?.seed ?? false
    for (const peer of found?.sources ?? []) {
      if (this.#sources.size < MAX_SOURCES_PER_RESPONSE && !this.#banned.has(peer)) this.#sources.add(peer)
    }
    if (this.#sources.size === 0) this.#failures++
  }

  async #ask(peer: NodeId, ticket: Uint8Array): Promise<void> {
    const { permit } = this.#init
    const isOffered = await this.#context.swarm
      .offered(permit, peer, ticket, this.#over.signal)
      .catch(() => undefined)
    if (isOffered === undefined || this.#banned.has(peer)) return this.#drop(peer)
    const wanted = [...this.#wanted]
    const offered = wanted.filter(isOffered)
    // A busy volunteer offers nothing, but still serves what it offered before.
    if (offered.length > 0) this.#offers.set(peer, offered)
    const common = new Set([...this.#offers.values()].flat())
    this.#rare = wanted.filter((index) => !common.has(index))
    this.#dispatch()
  }
}
