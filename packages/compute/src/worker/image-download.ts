import { AskeeError, errorText, type Milliseconds, type NodeId } from '@askee/core'
import type { WorkerContext } from './context.ts'
import type { Permit } from './gated-work.ts'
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
/**
 * Target time to fetch one chunk from the requester. The number of parallel requests grows while chunks arrive faster than this,
 * and shrinks otherwise. This avoids timeouts when the requester's uplink is slow.
 */
const TARGET_LATENCY: Milliseconds = 2000
/** Interval at which other volunteers are asked which chunks they have. */
const POLL_PERIOD: Milliseconds = 1000
const POLLS_PER_LOOKUP = 5
/** Timeout for one chunk from another volunteer. A volunteer that times out or fails is not used again. */
const PEER_TIMEOUT: Milliseconds = 20_000

/**
 * Downloads an image's chunks from the requester and from other volunteers. The requester mainly serves chunks that no
 * volunteer has, in random order, so that volunteers have different chunks to exchange. At least one request to the
 * requester is always in flight, so that slow volunteers cannot stall the download.
 */
export class ImageDownload {
  readonly #context: ImageContext
  readonly #init: ImageDownloadInit
  /** Chunks that are neither stored nor being fetched. */
  readonly #wanted: Set<number>
  /** A stack of the chunks that each volunteer offers. It may contain chunks that are no longer needed. */
  readonly #offers = new Map<NodeId, number[]>()
  #rare: number[]
  readonly #banned = new Set<NodeId>()
  readonly #running = new Set<Promise<void>>()
  readonly #requests = { requester: 0, peers: 0 }
  #window = 1
  readonly #over = new AbortController()
  readonly #done = Promise.withResolvers<void>()

  constructor(context: ImageContext, init: ImageDownloadInit) {
    this.#context = context
    this.#init = init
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
      const share = Math.ceil(PEER_REQUESTS / this.#offers.size)
      for (let i = 0; i < share && requests.peers < PEER_REQUESTS; i++) {
        const index = this.#take(offered)
        this.#offers.delete(peer)
        if (index === undefined) break
        // Moved to the end, so that the volunteers take turns.
        this.#offers.set(peer, offered)
        this.#start('peers', this.#fromPeer(index, peer))
      }
    }
    while (requests.requester < this.#window) {
      const index = this.#take(this.#rare) ?? (requests.requester === 0 ? this.#takeAny() : undefined)
      if (index === undefined) break
      this.#start('requester', this.#fromRequester(index))
    }
    if (this.#running.size === 0) this.#done.resolve()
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
    const change = clock.monotonic() - started < TARGET_LATENCY ? 1 : -1
    this.#window = Math.max(1, Math.min(REQUESTER_REQUESTS, this.#window + change))
  }

  /** Downloads a chunk from another volunteer. Never rejects: on failure the chunk is queued for the requester. */
  async #fromPeer(index: number, peer: NodeId): Promise<void> {
    const late = new AbortController()
    const cancel = this.#context.timers.after(PEER_TIMEOUT, () => late.abort())
    try {
      await this.#init.fetch(index, peer, AbortSignal.any([this.#over.signal, late.signal]))
    } catch (error) {
      this.#context.logger.debug({ peer, error: errorText(error) }, 'a volunteer did not send shared data')
      this.#banned.add(peer)
      this.#offers.delete(peer)
      this.#wanted.add(index)
      this.#rare.push(index)
    } finally {
      cancel()
    }
  }

  /**
   * Polls for other volunteers and their chunks until the download ends. Failed requests are ignored.
   * @param signal aborts the request for other volunteers. That request also registers this node as a source, so the signal must
   *   not fire just because the download has ended.
   */
  async #poll(signal: AbortSignal): Promise<void> {
    const { swarm, timers } = this.#context
    let found: ImageSourcesResponse | undefined
    const asking = new Set<NodeId>()
    for (let poll = 0; ; poll++) {
      if (poll % POLLS_PER_LOOKUP === 0 || poll === 1) {
        const missing = this.#wanted.size + this.#running.size
        found = await swarm.sources(this.#init.permit, missing, signal).catch(() => found)
      }
      this.#over.signal.throwIfAborted()
      for (const peer of found?.sources ?? []) {
        if (found === undefined || this.#banned.has(peer) || asking.has(peer)) continue
        asking.add(peer)
        void this.#ask(peer, found.ticket).finally(() => asking.delete(peer))
      }
      await timers.sleep(POLL_PERIOD, this.#over.signal)
    }
  }

  async #ask(peer: NodeId, ticket: Uint8Array): Promise<void> {
    const { permit } = this.#init
    const isOffered = await this.#context.swarm
      .offered(permit, peer, ticket, this.#over.signal)
      .catch(() => undefined)
    if (isOffered === undefined || this.#banned.has(peer)) return
    const wanted = [...this.#wanted]
    const offered = wanted.filter(isOffered)
    // A busy volunteer offers nothing, but still serves what it offered before.
    if (offered.length > 0) this.#offers.set(peer, offered)
    const common = new Set([...this.#offers.values()].flat())
    this.#rare = wanted.filter((index) => !common.has(index))
    this.#dispatch()
  }
}
