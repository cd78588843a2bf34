import { ResidentImage } from '@askee/compute-protocol/resident-image'
import {
  createImageReader,
  decodeChunkList,
  IMAGE_CHUNK_BYTES,
  type ImageRef,
  sharedImageOf,
  sizeOfChunk,
  sizeOfChunkList,
} from '@askee/compute-protocol/shared-image'
import { AskeeError, type Digest, type NodeId } from '@askee/core'
import type { SharedImageReader } from '@askee/sandbox'
import type { Permit } from '../execution/consent-guard.ts'
import type { FetchOptions } from '../execution/gated-downloads.ts'
import { IMAGE_LINGER } from '../timing.ts'
import { type ImageContext, ImageDownload } from './image-download.ts'
import { trackDownload } from './track-download.ts'

interface LoadedImage {
  readonly content: string
  readonly reader: SharedImageReader
  readonly chunks: readonly Digest[]
  readonly pinned: ReadonlySet<Digest>
}

interface OpenImage {
  /** The consent and the campaign for which the image was opened. */
  readonly key: string
  readonly consent: string
  /** Set once the image is complete. Later campaigns with the same content then use it too. */
  loaded?: LoadedImage
  data: Promise<SharedImageReader>
  /** Ends the download and releases the chunks. */
  readonly closing: AbortController
  users: number
  cancelClose: () => void
}

/**
 * Downloads the shared data of campaigns, and protects it from eviction while tasks need it. Afterwards its chunks stay in the
 * consent's cache, where a later campaign or an interrupted download finds them.
 */
export class SharedImageCache {
  readonly #context: ImageContext
  readonly #open = new Map<string, OpenImage>()
  readonly #loads = new Set<Promise<unknown>>()
  readonly #resident = new ResidentImage()

  constructor(context: ImageContext) {
    this.#context = context
  }

  /**
   * Runs `work` once the campaign's shared data, if it has any, is completely stored. Concurrent tasks share one download.
   * @throws AskeeError `consent/*`, `mesh/*`, `blocks/full`, `compute/shared`, the signal's reason, or what `work` throws
   */
  async use<T>(
    permit: Permit,
    signal: AbortSignal,
    work: (shared: SharedImageReader | undefined) => Promise<T>,
  ): Promise<T> {
    const ref = sharedImageOf(permit.manifest)
    if (ref === undefined) return work(undefined)
    signal.throwIfAborted()
    const key = `${permit.consent}/${permit.campaign}`
    const image = this.#open.get(key) ?? this.#reuse(permit, ref) ?? this.#start(key, permit, ref)
    image.cancelClose()
    image.users++
    const aborted = Promise.withResolvers<never>()
    const onAbort = (): void => aborted.reject(signal.reason)
    signal.addEventListener('abort', onAbort, { once: true })
    try {
      return await work(await Promise.race([image.data, aborted.promise]))
    } finally {
      signal.removeEventListener('abort', onAbort)
      const { timers, isPaused } = this.#context
      if (--image.users === 0 && !image.closing.signal.aborted) {
        image.cancelClose = timers.after(isPaused() ? 0 : IMAGE_LINGER, () => {
          this.#close(image)
          if (this.#open.size === 0) this.#resident.release()
        })
      }
    }
  }

  /**
   * Closes and unpins the images of these consents (by default all). It must finish synchronously, because a consent's data is
   * erased right afterwards and pinned blocks would be left behind.
   */
  close(consents?: readonly string[]): void {
    this.#resident.release()
    for (const image of this.#open.values()) if (consents?.includes(image.consent) ?? true) this.#close(image)
  }

  /** Resolves when all downloads have stopped writing. Call `close` first. */
  async settled(): Promise<void> {
    await Promise.all(this.#loads)
  }

  /** An optimizer submits a campaign for each step, and pinning all chunks again would take longer than a short task. */
  #reuse(permit: Permit, ref: ImageRef): OpenImage | undefined {
    const content = contentKeyOf(permit, ref)
    const image = this.#open.values().find(({ loaded }) => loaded?.content === content)
    if (image?.loaded === undefined) return undefined
    const { chunks, pinned, reader } = image.loaded
    this.#context.swarm.seed(permit, chunks, pinned)
    image.data = Promise.resolve(this.#resident.open(content, reader))
    return image
  }

  #close(image: OpenImage): void {
    if (this.#open.get(image.key) === image) this.#open.delete(image.key)
    image.cancelClose()
    image.closing.abort(new AskeeError('compute/dropped', 'the shared data is no longer needed'))
  }

  #start(key: string, permit: Permit, ref: ImageRef): OpenImage {
    // The new image may need their disk space.
    for (const idle of this.#open.values()) if (idle.users === 0) this.#close(idle)
    const closing = new AbortController()
    const data = this.#load(permit, ref, closing.signal).then((loaded) => {
      image.loaded = loaded
      return this.#resident.open(loaded.content, loaded.reader)
    })
    const image: OpenImage = { key, consent: permit.consent, data, closing, users: 0, cancelClose: () => {} }
    this.#open.set(key, image)
    const load = data.catch(() => this.#close(image)).finally(() => this.#loads.delete(load))
    this.#loads.add(load)
    return image
  }

  async #load(permit: Permit, ref: ImageRef, signal: AbortSignal): Promise<LoadedImage> {
    const { gated, swarm, blocks } = this.#context
    const releases: (() => void)[] = []
    const pinned = new Set<Digest>()
    const releaseAll = (): void => {
      for (const release of releases.splice(0)) release()
    }
    signal.addEventListener('abort', releaseAll, { once: true })
    const pin = async (
      digest: Digest,
      bytes: number,
      source?: Omit<FetchOptions, 'maxBytes'>,
    ): Promise<boolean> => {
      const release = await gated.pin(permit, digest, bytes, source)
      if (release !== undefined) {
        releases.push(release)
        pinned.add(digest)
      }
      if (signal.aborted) releaseAll()
      signal.throwIfAborted()
      return release !== undefined
    }
    const list = await gated.fetch(permit, ref.digest, { maxBytes: sizeOfChunkList(ref), signal })
    await pin(ref.digest, list.byteLength)
    const chunks = decodeChunkList(ref, list)
    // Cached chunks are pinned first, so that no download evicts one.
    const missing: number[] = []
    for (const [digest, index] of new Map(chunks.map((digest, index) => [digest, index]))) {
      if (!(await pin(digest, sizeOfChunk(ref, index)))) missing.push(index)
    }
    swarm.seed(permit, chunks, pinned)
    const missingBytes = missing.reduce((sum, index) => sum + sizeOfChunk(ref, index), 0)
    if (missingBytes > 0)
      await blocks.makeDiskSpace?.(
        missing.length * blocks.diskBytes(Math.ceil(missingBytes / missing.length)),
      )
    const { onProgress, end } = trackDownload(this.#context, permit, 'shared-data', ref.digest, missingBytes)
    const fetch = async (index: number, from: NodeId, until: AbortSignal): Promise<void> => {
      await pin(chunks[index] as Digest, sizeOfChunk(ref, index), { from, signal: until, onProgress })
    }
    await new ImageDownload(this.#context, { permit, missing, fetch }).run(signal).finally(end)
    const reader = createImageReader(ref, chunks, async (digest, offset, length) => {
      const stored = await gated.keptRange(permit, digest, offset, length)
      if (stored !== undefined) return stored
      // The file was damaged or deleted.
      const chunk = await gated.fetch(permit, digest, { maxBytes: IMAGE_CHUNK_BYTES, signal })
      return chunk.slice(offset, offset + length)
    })
    return { reader, content: contentKeyOf(permit, ref), chunks, pinned }
  }
}

function contentKeyOf({ consent }: Permit, { digest, bytes }: ImageRef): string {
  return `${consent}/${digest}/${bytes}`
}
