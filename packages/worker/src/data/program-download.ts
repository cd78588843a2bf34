import { MAX_MODULE_BYTES } from '@askee/compute-protocol/names'
import { type BlockProgress, errorText, MIN_RESUMABLE_BLOCK_BYTES, type NodeId } from '@askee/core'
import { SECOND } from '@askee/core/units'
import type { WorkerContext } from '../context.ts'
import type { Permit } from '../execution/consent-guard.ts'
import { PROGRAM_SOURCE_PERIOD } from '../timing.ts'
import type { ImageSwarm } from './image-swarm.ts'
import { trackDownload } from './track-download.ts'

/** A download that will end within this many periods keeps its source. */
const MIN_PERIODS_LEFT = 3
/** A volunteer that sends less than 128 kbit/s is left even if the requester sent nothing. */
const MIN_BYTES_PER_PERIOD = 16 * PROGRAM_SOURCE_PERIOD

/**
 * Downloads a campaign's program, and then offers it to the other volunteers. While the requester is slow, the download moves to
 * a volunteer that has the program, and stays there for as long as that is faster. Each volunteer is tried once.
 */
export class ProgramDownload {
  readonly #context: WorkerContext
  readonly #swarm: ImageSwarm
  readonly #permit: Permit
  readonly #requester: NodeId
  readonly #tried = new Set<NodeId>()
  /** The bytes received in the current period, and in the last period with the requester. */
  #received = 0
  #receivedFromRequester = 0
  #missingBytes = Number.POSITIVE_INFINITY

  constructor(context: WorkerContext, swarm: ImageSwarm, permit: Permit) {
    this.#context = context
    this.#swarm = swarm
    this.#permit = permit
    this.#requester = permit.manifest.requester
  }

  /** @throws the error of a failed fetch from the requester, or the signal's reason */
  async run(signal: AbortSignal): Promise<Uint8Array> {
    const { gated, logger } = this.#context
    const { module } = this.#permit.manifest
    const tracked = trackDownload(this.#context, this.#permit, 'program', module)
    let from = this.#requester
    let maxBytes = MAX_MODULE_BYTES
    const onProgress = (progress: BlockProgress): void => {
      this.#received += progress.added
      if (progress.totalBytes > 0) this.#missingBytes = progress.totalBytes - progress.bytes
      if (progress.totalBytes > 0 && from === this.#requester) maxBytes = progress.totalBytes
      tracked.onProgress(progress)
    }
    for (let next = this.#requester; ;) {
      from = next
      next = this.#requester
      const ended = new AbortController()
      const until = AbortSignal.any([signal, ended.signal])
      const moveTo = (better: NodeId): void => {
        if (!until.aborted) next = better
        ended.abort()
      }
      this.#awaitBetterSource(from, until).then(moveTo, () => undefined)
      try {
        const program = await gated.fetch(this.#permit, module, {
          maxBytes,
          signal: until,
          from,
          onProgress,
        })
        if (program.byteLength >= MIN_RESUMABLE_BLOCK_BYTES) this.#offer()
        return program
      } catch (error) {
        signal.throwIfAborted()
        if (ended.signal.aborted) continue
        if (from === this.#requester) throw error
        logger.debug({ peer: from, error: errorText(error) }, 'a volunteer did not send a program')
      } finally {
        ended.abort()
      }
    }
  }

  #offer(): void {
    const { isRegisteredWith, stopping } = this.#context
    const { module } = this.#permit.manifest
    if (!isRegisteredWith(this.#requester)) return
    this.#swarm.seed(this.#permit, [module], new Set([module]))
    this.#swarm.sources(this.#permit, 0, stopping()).catch(() => undefined)
  }

  /** Resolves with the peer to which the download should move. Rejects when the signal aborts. */
  async #awaitBetterSource(from: NodeId, signal: AbortSignal): Promise<NodeId> {
    const { timers, consents, isRegisteredWith } = this.#context
    for (;;) {
      this.#received = 0
      await timers.sleep(PROGRAM_SOURCE_PERIOD, signal)
      if (from !== this.#requester) {
        if (this.#received <= Math.max(MIN_BYTES_PER_PERIOD, this.#receivedFromRequester))
          return this.#requester
        // This renews the access to the source, and shows the requester that the download continues.
        await this.#findSource(() => [from], signal)
        continue
      }
      this.#receivedFromRequester = this.#received
      const allowed =
        ((consents.limitsOf(this.#permit.consent)?.bytesPerSecond ?? 0) * PROGRAM_SOURCE_PERIOD) / SECOND
      const isSlow = this.#received < allowed / 2 && this.#missingBytes > MIN_PERIODS_LEFT * this.#received
      if (!isSlow || !isRegisteredWith(this.#requester)) continue
      const source = await this.#findSource(
        (sources) => sources.filter((peer) => !this.#tried.has(peer)),
        signal,
      )
      if (source !== undefined) return source
    }
  }

  /** Returns the first of the chosen volunteers that grants access to the program. */
  async #findSource(
    choose: (sources: NodeId[]) => NodeId[],
    signal: AbortSignal,
  ): Promise<NodeId | undefined> {
    const found = await this.#swarm.sources(this.#permit, 1, signal).catch(() => undefined)
    if (found === undefined) return undefined
    for (const peer of choose(found.sources)) {
      const isOffered = await this.#swarm
        .offered(this.#permit, peer, found.ticket, signal)
        .catch(() => undefined)
      if (isOffered?.(0) !== true) continue
      this.#tried.add(peer)
      return peer
    }
    return undefined
  }
}
